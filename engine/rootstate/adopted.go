package rootstate

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// A root "adopts" an earlier merge if it starts to use that merge's code, as a new root or through a new file, before
// the code has run in the whole environment. The merge is then treated like one that gave the root an empty plan.

// WithAdopted returns, by root, the merges whose code it has not run: those in idle, which gave it an empty plan, and
// those in adopted, whose code it began to use later.
func WithAdopted(idle map[string]record.Idle, adopted map[string][]record.IdleMerge) map[string]record.Idle {
	if len(adopted) == 0 {
		return idle
	}
	all := map[string]record.Idle{}
	maps.Copy(all, idle)
	for root, merges := range adopted {
		all[root] = record.Idle{State: all[root].State, Merges: joinIdle(all[root].Merges, merges)}
	}
	return all
}

// IdleAndAdopted returns s.Idle, plus the earlier merges whose code each root begins to use with a merge that it has
// yet to apply.
func (s Span) IdleAndAdopted() map[string]record.Idle {
	idle := s.Idle
	for _, m := range slices.Backward(s.Merges) {
		adopted := maps.Clone(m.Adopted)
		maps.DeleteFunc(adopted, func(root string, _ []record.IdleMerge) bool { return s.HasApplied(root, m.Commit) })
		idle = WithAdopted(idle, adopted)
	}
	return idle
}

// IdleUnderNewNames returns Idle, with each renamed root also listed under its new name. pending has the renames of
// an open pull request.
func (s Span) IdleUnderNewNames(pending map[string]string) map[string]record.Idle {
	idle := s.Idle
	follow := func(renamed map[string]string) {
		moved := map[string][]record.IdleMerge{}
		for old, name := range renamed {
			moved[name] = idle[old].Merges
		}
		idle = WithAdopted(idle, moved)
	}
	for _, m := range slices.Backward(s.Records) {
		follow(m.Renamed)
	}
	follow(pending)
	return idle
}

// Adoptable returns the merges whose code some root has yet to run: those that gave it an empty plan, and then the
// unapplied ones, oldest first. A merge is marked unreviewed if it lacks an approval for any root.
func (s Span) Adoptable() (all []record.IdleMerge) {
	add := func(m record.IdleMerge) {
		m.Adopted = true
		if i := indexOfIdle(all, m.Commit); i < 0 {
			all = append(all, m)
		} else if m.Unreviewed {
			all[i] = m
		}
	}
	for _, root := range slices.Sorted(maps.Keys(s.Idle)) {
		for _, m := range s.Idle[root].Merges {
			add(m)
		}
	}
	for _, m := range slices.Backward(s.Merges) {
		for _, root := range m.Changed {
			onlyComments := m.SameCode[root].After != ""
			if root == project.RulesMember || s.HasApplied(root, m.Commit) || onlyComments {
				continue
			}
			unreviewed := m.ApprovedSources[root] == "" && !reviewedWithoutPlan(m, root)
			add(AsIdle(m, unreviewed))
		}
	}
	return all
}

// Adopt returns, by root, the earlier merges whose code the root starts to use. commits has, by root, the merges that
// edited its new files. A merge that already changes the root directly is omitted, unless it was reverted: the revert
// undid only the edits to the files that the root used then.
func (s Span) Adopt(commits map[string][]string) map[string][]record.IdleMerge {
	if len(commits) == 0 {
		return nil
	}
	adopted := map[string][]record.IdleMerge{}
	for _, m := range s.Adoptable() {
		at := s.Position(m.Commit)
		for root, used := range commits {
			if !slices.Contains(used, m.Commit) {
				continue
			}
			carried := at >= 0 && Concerns(s.Merges[at], root, nil) == Direct
			if !carried || s.IsReverted(m.Commit, root) {
				adopted[root] = append(adopted[root], m)
			}
		}
	}
	return adopted
}
