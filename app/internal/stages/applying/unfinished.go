package applying

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// unfinishedMembers returns the roots that have to be planned even if their changes were reverted.
func unfinishedMembers(a *Apply) (names []string) {
	for name, stop := range a.Holds.Stopped {
		if stop.Started != "" && a.Correction == nil {
			names = append(names, name)
		}
	}
	applied := rootstate.Range{Commits: a.Range, Ahead: a.Ahead}
	for _, m := range a.Merges { // even if reverted: a run by hand may have deployed it
		for _, name := range slices.Concat(m.Changed, slices.Collect(maps.Keys(m.Sources))) {
			if !applied.HasApplied(name, m.Commit) {
				names = append(names, name)
			}
		}
	}
	return names
}

// attempted reports whether an earlier apply of this commit started and did not finish.
func (a *Apply) attempted() bool { return a.Unfinished != nil && a.Unfinished.Commit == a.Commit }

// earlierApprovers returns the approvers of what unfinished attempts applied.
func earlierApprovers(a *Apply) []string {
	if a.Unfinished == nil {
		return nil
	}
	return slices.Clone(a.Unfinished.ApprovedBy)
}

// usedApprovers returns the approvers of the roots that have started.
func usedApprovers(a *Apply) (names []string) {
	for _, p := range a.AllPasses() {
		for _, member := range p.State.Order {
			if m := p.State.Members[member]; m.Started == 0 || m.Status == run.NoChanges {
				continue
			}
			names = lists.Union(names, a.approversOf(p, member))
		}
	}
	return names
}

// approversOf returns who approved a root, apart from the approvals of some merge commits.
func (a *Apply) approversOf(p *Pass, member string, except ...string) []string {
	return approvalsOf(a, p, member, except...).Names()
}

// approvers returns everyone whose approval the apply used, at any gate.
func (a *Apply) approvers() []string {
	names := lists.Union(nil, slices.Concat(a.Approval.ApprovedBy, usedApprovers(a), earlierApprovers(a)))
	for _, g := range slices.Concat(a.inherited(), a.opened()) {
		names = lists.Union(names, g.Approval.By)
	}
	return names
}
