package rootstate

import (
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
)

// Code answers questions about the content of merges. They are asked only where the records do not decide.
type Code struct {
	// Changes reports whether a merge changed more than comments and spacing in a root's settings, or in its present or
	// deployed input files. Uses asks only about the present files.
	Changes, Uses func(m record.Merge, root string) bool
	// Reverts reports whether a merge undoes exactly what an earlier one did to some roots.
	Reverts func(later, earlier record.Merge, roots []string) bool
	// Dropped says why an earlier environment will never apply a merge that a root still has, or returns the zero Void.
	Dropped func(m record.Merge, root string) Void
}

// ApproveUntried ends the reason of a Void for a dropped merge.
const ApproveUntried = "; approve this plan only if it should apply without a trial there"

// Void is a reason why some approvals do not cover a root.
type Void struct {
	Reason string
	// For a merge that an earlier environment dropped, Commit is the commit that dropped it. Only approvals at the apply
	// gates of that commit or a later one count, because their plans warn of it. For a revoked merge, Commit is that
	// merge, and only approvals after Timestamp count.
	Commit, Timestamp string
}

// Revocation says who withdrew the approval of a merged pull request, and when.
type Revocation struct{ By, Timestamp string }

// LostRoot is a root of an earlier environment that was disabled or removed between a merge's plan and the merge.
type LostRoot struct{ Name, Env string }

// Past is the facts about the merges behind an apply.
type Past struct {
	// Merges has the merges of the range and the older ones in Recent, newest first. Each has its Base set.
	Merges []record.Merge
	// Recent are the commits that an earlier environment may not have finished, or not long enough ago.
	Recent []string
	// Revoked and Lost are by commit.
	Revoked map[string]Revocation
	Lost    map[string]LostRoot
	Idle    map[string]record.Idle
	// Approved are the approved plans of the range.
	Approved []cover.Merge
	Code     Code
}

// History is what the merges behind an apply mean for one root.
type History struct {
	// Awaits are the merges that the earlier environments must finish before the root's code runs. Reads are the merges
	// that change a state which the root reads from an earlier environment. Even an empty plan waits for Reads.
	Awaits, Reads []string
	// Dropped and Revoked are the reasons why some approvals do not count for the root.
	Dropped, Revoked []Void
	// Idle are the merges to record as not yet run, if the root's plan is empty.
	Idle []record.IdleMerge
}

// Trace returns the history of each planned root.
func (a Apply) Trace(past Past) map[string]History {
	all := make(map[string]History, len(a.Plans))
	for root := range a.Plans {
		carried := a.carried(past, root)
		h := History{Revoked: past.revoked(slices.Concat(carried, a.revokedOutputs(past, root))), Idle: a.idle(past, root, carried)}
		for _, m := range a.untried(past, root) {
			if dropped := past.dropped(m, root); dropped.Reason != "" {
				h.Dropped = append(h.Dropped, dropped)
			} else {
				h.Awaits = append(h.Awaits, m.Commit)
			}
		}
		foreign := lists.Without(a.Upstream[root], a.Roots)
		for _, m := range past.Merges {
			if a.Earlier.hasYetToChange(m.Commit, foreign) {
				h.Reads = append(h.Reads, m.Commit)
			}
		}
		all[root] = h
	}
	return all
}

// dropped returns why merge m, whose changes a root has, will never be tested in an earlier environment, or the zero Void.
func (p Past) dropped(m record.Merge, root string) Void {
	lost, found := p.Lost[m.Commit]
	if !found {
		return p.Code.Dropped(m, root)
	}
	reason := fmt.Sprintf("it has the changes of %s, but %s was disabled or removed in %s after they were planned", MergeName(m), lost.Name, lost.Env)
	return Void{Commit: m.Commit, Reason: reason + ApproveUntried}
}

// oldestFirst returns the merges that pass a test.
func (p Past) oldestFirst(passes func(record.Merge) bool) (merges []record.Merge) {
	for _, m := range slices.Backward(p.Merges) {
		if passes(m) {
			merges = append(merges, m)
		}
	}
	return merges
}

func (p Past) uncancelled(oldestFirst []record.Merge, roots ...string) []record.Merge {
	return Uncancelled(oldestFirst, func(later, earlier record.Merge) bool { return p.Code.Reverts(later, earlier, roots) })
}

// Uncancelled leaves out each merge that a later one reverts, together with that one.
func Uncancelled(oldestFirst []record.Merge, reverts func(later, earlier record.Merge) bool) (left []record.Merge) {
	for _, m := range oldestFirst {
		if i := slices.IndexFunc(left, func(earlier record.Merge) bool { return reverts(m, earlier) }); i >= 0 {
			left = slices.Delete(left, i, i+1)
		} else {
			left = append(left, m)
		}
	}
	return left
}

// unapplied returns how closely a merge of the range concerns a root that has yet to apply it.
func (a Apply) unapplied(m record.Merge, root string) Concern {
	if !slices.Contains(a.Commits, m.Commit) {
		return Unconcerned
	}
	return a.concerns(m, root)
}

// carried returns the merges whose edits to a root have yet to run, oldest first: those that gave it an empty plan,
// those whose code it began to use later, and the unapplied ones. A merge and its exact revert cancel each other.
func (a Apply) carried(past Past, root string) (merges []record.Merge) {
	idle := past.Idle[root].Merges
	for _, m := range idle {
		merges = append(merges, asMerge(m))
	}
	merges = append(merges, past.oldestFirst(func(m record.Merge) bool {
		return a.unapplied(m, root) == Direct && indexOfIdle(idle, m.Commit) < 0
	})...)

	// Finding reverts means reading the code, which is slow. It matters only if a merge is revoked or unreviewed.
	matters := func(m record.Merge) bool {
		_, revoked := past.Revoked[m.Commit]
		return revoked || a.asIdle(past, m, root).Unreviewed
	}
	if !slices.ContainsFunc(merges, matters) {
		return merges
	}
	return slices.DeleteFunc(past.uncancelled(merges, root), func(m record.Merge) bool {
		return matters(m) && !past.Code.Changes(m, root)
	})
}

// revokedOutputs returns the revoked merges that change a root through an output, and that it has yet to apply. The
// upstream may have applied them, so any later plan of the root can have that change.
func (a Apply) revokedOutputs(past Past, root string) []record.Merge {
	other := func(m record.Merge) bool {
		_, revoked := past.Revoked[m.Commit]
		return !revoked || !slices.Contains(Readers(m), root)
	}
	merges := past.oldestFirst(func(m record.Merge) bool { return a.unapplied(m, root) > Unconcerned })
	if len(slices.DeleteFunc(slices.Clone(merges), other)) == 0 { // skip the slow search for reverts
		return nil
	}
	return slices.DeleteFunc(past.uncancelled(merges, a.Upstream[root]...), other)
}

// untried returns the merges whose code a root would run for the first time: its unapplied merges, those that gave it
// an empty plan, and recent merges that edited files which the root began to use only later.
func (a Apply) untried(past Past, root string) []record.Merge {
	if len(a.Earlier) == 0 || !a.Plans[root].Runs {
		return nil
	}
	merges := past.oldestFirst(func(m record.Merge) bool {
		switch {
		case a.unapplied(m, root) > Unconcerned:
			return true
		case !slices.Contains(past.Recent, m.Commit):
			return false
		case indexOfIdle(past.Idle[root].Merges, m.Commit) >= 0:
			return true
		}
		return Concerns(m, root, nil) != Direct && past.Code.Uses(m, root)
	})
	return past.uncancelled(merges, append([]string{root}, a.Upstream[root]...)...)
}

// revoked returns a Void for each revoked merge.
func (p Past) revoked(carried []record.Merge) (voids []Void) {
	for _, m := range carried {
		if r, revoked := p.Revoked[m.Commit]; revoked {
			voids = append(voids, Void{Reason: fmt.Sprintf("it has the changes of %s, which %s has revoked", MergeName(m), r.By), Commit: m.Commit, Timestamp: r.Timestamp})
		}
	}
	return voids
}

// voided returns why an approved plan does not count for a root, or "".
func (a Apply) voided(p cover.Merge, root string) string {
	h := a.Histories[root]
	for _, v := range h.Dropped {
		at := slices.Index(a.Commits, v.Commit)
		predatesDrop := at >= 0 && slices.Index(a.Commits, p.Commit) > at
		if !p.AtGate || predatesDrop {
			return v.Reason
		}
	}
	for _, v := range h.Revoked {
		if p.Timestamp <= v.Timestamp {
			return v.Reason
		}
	}
	return ""
}

// Revoked returns why a promote may not apply one of the roots, or "". A revoked merge needs a later approval that
// includes it: of a plan of that root, or at the release's own gate. release is the timestamp of the approval at that
// gate, if it is open.
func (a Apply) Revoked(approved []cover.Merge, release string) string {
	for _, root := range slices.Sorted(maps.Keys(a.Plans)) {
		for _, v := range a.Histories[root].Revoked {
			includes := func(p cover.Merge) bool {
				onTop := slices.Contains(p.OnTopOf, v.Commit) || !slices.Contains(a.Commits, v.Commit)
				valid := !p.Revoked && p.Lacks[root] == ""
				return valid && p.Timestamp > v.Timestamp && onTop && cover.Shows(p.Doc, root)
			}
			if a.Plans[root].Runs && release <= v.Timestamp && !slices.ContainsFunc(approved, includes) {
				return root + " is not released: " + v.Reason
			}
		}
	}
	return ""
}

// SameCode returns, by root, the earlier sources that differ from its present one only in comments and spacing.
// merges are newest first.
func SameCode(merges []record.Merge, sources map[string]string) map[string][]string {
	same := map[string][]string{}
	for _, m := range merges {
		for root, edit := range m.SameCode {
			if edit.After == sources[root] || slices.Contains(same[root], edit.After) {
				same[root] = append(same[root], edit.Before)
			}
		}
	}
	return same
}
