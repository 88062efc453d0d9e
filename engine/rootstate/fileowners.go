package rootstate

import (
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

// FileChange is what a merge's change to the inputs of a root needs from their owners.
type FileChange struct {
	Merge record.Merge
	Root  string
	Needs []gate.Need
}

// NotRun returns, oldest first, the merges whose changes to a root take effect with its next apply: the unreviewed ones
// that gave it an empty plan, and the unapplied ones.
func (r Range) NotRun(root string, passed record.Idle) (merges []record.Merge) {
	for _, idle := range passed.Merges {
		if r.isUnreviewed(root, idle) {
			merges = append(merges, asMerge(idle))
		}
	}
	for _, m := range slices.Backward(r.Merges) {
		concern := Concerns(m, root, nil)
		mayHaveEdited := concern == Direct || concern == Possible
		if mayHaveEdited && !r.HasApplied(root, m.Commit) && !r.Cancels(m.Commit, root) {
			merges = append(merges, m)
		}
	}
	return merges
}

// RequireFileOwners keeps the approval of a later pull request from applying a change that lacks the owners of
// its files. That pull request showed the change, but asked only for the owners of its own files. needsOf
// returns what some changed inputs of a root need.
func (r Range) RequireFileOwners(plans []cover.Merge, c FileChange, needsOf func(root string, files []string) []gate.Need) {
	at := slices.Index(r.Commits, c.Merge.Commit)
	passed := at < 0 || r.HasApplied(c.Root, c.Merge.Commit) // deployed already, so no later plan lists it
	if at < 0 {
		at = len(r.Commits)
	}
	if c.Merge.SameCode[c.Root].After != "" || reviewedWithoutPlan(c.Merge, c.Root) {
		return
	}
	for _, n := range c.Needs {
		met := func(p cover.Merge) bool {
			name := r.nameAt(c.Root, p.Commit)
			if p.Revoked || p.Lacks[name] != "" || !cover.Shows(p.Doc, name) || slices.Index(r.Commits, p.Commit) > at {
				return false
			}
			if !p.AtGate && p.Commit == c.Merge.Commit {
				return approvalCounts(c.Merge, c.Root)
			}
			if p.AtGate {
				return true
			}
			includesChange := passed || slices.Contains(p.OnTopOf, c.Merge.Commit)
			return includesChange && AsksFor(needsOf(c.Root, p.ChangedInputs(name)), n)
		}
		if slices.ContainsFunc(plans, met) {
			continue
		}
		for i := range plans {
			if p := &plans[i]; !p.AtGate && p.Lacks[c.Root] == "" && slices.Index(r.Commits, p.Commit) < at {
				lacks := map[string]string{c.Root: fmt.Sprintf("for the change of %s, %s", MergeName(c.Merge), n)}
				maps.Copy(lacks, p.Lacks)
				p.Lacks = lacks
			}
		}
	}
}

// AsksFor reports whether one of some needs asks for as many of the same owners as n does.
func AsksFor(needs []gate.Need, n gate.Need) bool {
	return slices.ContainsFunc(needs, func(asked gate.Need) bool { return asked.Count >= n.Count && slices.Equal(asked.Owners, n.Owners) })
}

// nameAt returns the name that a root had at a commit of the range.
func (r Range) nameAt(root, commit string) string {
	name := root
	for _, m := range r.Merges {
		if m.Commit == commit {
			break
		}
		for old, now := range m.Renamed {
			if now == name {
				name = old
				break
			}
		}
	}
	return name
}
