package gate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/cover"
)

// keys returns the strings that identify a need across plans. A need from CODEOWNERS is named after a changed file, which
// can differ between plans, so its list of owners is a key too.
func (n Need) keys() []string {
	keys := []string{"rule " + n.Rule}
	if n.Finding == "" {
		keys = append(keys, "owners "+strings.Join(n.Owners, " "))
	}
	return keys
}

// NeedKeys returns the sorted keys that identify a plan's needs across plans, for [cover.Included.Needs]. The result is
// never nil.
func NeedKeys(needs []Need) []string {
	keys := []string{}
	for _, n := range needs {
		keys = append(keys, n.keys()...)
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// isOf reports whether the plan of merge m had this need. If m's needs are unknown, it reports true unless m had nothing
// to apply.
func (n Need) isOf(m cover.Included) bool {
	if m.Needs == nil {
		return !m.Deployed
	}
	return slices.ContainsFunc(n.keys(), func(key string) bool { return slices.Contains(m.Needs, key) })
}

// mergesOf returns the merges whose authors cannot meet a need: those whose own plans had that need. There may be none,
// as when only their combined changes match an owner rule. It then returns all of the gate's merges that changed the
// member, and excludes their authors even if those merges were approved.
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

// mergeLackingOwners names the first merge for which the need is met only if its own authors count, or returns "".
func (q Query) mergeLackingOwners(f Facts, n Need, subjects []Record) string {
	for _, m := range q.mergesOf(f, n) {
		people := n.Given
		if m.Deployed {
			people = q.ownersWithoutReviewRule(f, n, subjects)
		}
		if !m.ApprovedBy(people, n.Count) {
			return cmp.Or(m.Name, "one of its merges")
		}
	}
	return ""
}

// ownersWithoutReviewRule returns the owners who approved, including authors of the current change and those who gave
// no review. They count for code that was deployed unreviewed and no longer has a gate of its own. That way, two owners
// can always approve each other's work.
func (q Query) ownersWithoutReviewRule(f Facts, n Need, subjects []Record) []string {
	f.Approvers.Review = nil
	given, _ := q.endorsements(f, n, q.endorsers(f), subjects)
	return endorsersOf(given)
}

// writtenByOwner names the first of the merges that had this need and that one of its owners wrote, or returns "". The
// plan note can then say whose approval counts before anyone approves.
func (n Need) writtenByOwner(merges []cover.Included) string {
	isOwner := func(author string) bool { return Account{}.Listed(author, n.Owners) }
	for _, m := range merges {
		if m.Changed(n.Member) && n.isOf(m) && slices.ContainsFunc(m.Authors, isOwner) {
			return m.Name
		}
	}
	return ""
}
