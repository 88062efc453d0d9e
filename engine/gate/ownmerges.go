package gate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
)

// keys identify a need across plans. That of a code owner is named after a file, so its owners identify it too.
func (n Need) keys() []string {
	keys := []string{"rule " + n.Rule}
	if n.Finding == "" {
		keys = append(keys, "owners "+strings.Join(n.Owners, " "))
	}
	return keys
}

// NeedKeys returns [cover.Included.Needs] for a plan's needs. It is never nil.
func NeedKeys(needs []Need) []string {
	keys := []string{}
	for _, n := range needs {
		keys = append(keys, n.keys()...)
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// isOf reports whether a merge's own plan had a need. If that is not known, only an empty plan is taken to have none.
func (n Need) isOf(m cover.Included) bool {
	if m.Needs == nil {
		return !m.Deployed
	}
	return slices.ContainsFunc(n.keys(), func(key string) bool { return slices.Contains(m.Needs, key) })
}

// mergesOf returns the merges for which a need must be met separately: those whose own plans had it. A need that
// none of the gate's merges had, as when their changes add up, is about all of them, and no earlier approval met it.
func (q Query) mergesOf(f Facts, n Need) []cover.Included {
	elsewhere := func(m cover.Included) bool { return !m.Changed(n.Member) }
	atGate := slices.DeleteFunc(slices.Clone(q.merges), elsewhere)
	merges := slices.DeleteFunc(slices.Concat(atGate, q.deployed, f.Owners.Below), func(m cover.Included) bool { return elsewhere(m) || !n.isOf(m) })
	switch {
	case len(merges) == 0:
	case n.Denied: // a policy judges the whole plan
		return slices.Concat(merges, atGate)
	default:
		return merges
	}
	for i := range atGate {
		atGate[i].Cleared = nil
	}
	return atGate
}

// wroteTooMuch names the first merge for which a need is met only if its authors count, or returns "".
func (q Query) wroteTooMuch(f Facts, n Need, subjects []Record) string {
	for _, m := range q.mergesOf(f, n) {
		people := n.Given
		if m.Deployed {
			people = q.ownersOfOthers(f, n, subjects)
		}
		if !m.ApprovedBy(people, n.Count) {
			return cmp.Or(m.Name, "one of its merges")
		}
	}
	return ""
}

// ownersOfOthers adds those who wrote the present change or gave no review. They count for unreviewed code, which
// has no gate of its own any more, so that two owners can always approve each other's work.
func (q Query) ownersOfOthers(f Facts, n Need, subjects []Record) []string {
	f.Approvers.Review = nil
	given, _ := q.endorsements(f, n, q.endorsers(f), subjects)
	return endorsersOf(given)
}

// writtenByOwner names the first of some merges that had a need and that one of its owners wrote, or returns "".
// A note can then say who counts before anyone approves.
func (n Need) writtenByOwner(merges []cover.Included) string {
	isOwner := func(author string) bool { return Account{}.Listed(author, n.Owners) }
	for _, m := range merges {
		if m.Changed(n.Member) && n.isOf(m) && slices.ContainsFunc(m.Authors, isOwner) {
			return m.Name
		}
	}
	return ""
}
