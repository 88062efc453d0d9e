package applying

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/credit"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// This file collects the facts from which package credit says whose approval allowed each change.

// approvalsOf returns the approvals that a pass relies on for a root, apart from those of some merge commits.
func approvalsOf(a *Apply, p *Pass, member string, except ...string) (all credit.Approvals) {
	own := record.UsedApproval{Op: a.Op, By: p.ApprovedBy}
	if len(p.Opened) > 0 {
		own.Op = a.opOf(p.Opened[0])
		own.Gate = p.Opened[0].Gate
	}
	all = all.With(own)
	if p == &a.Pass && p.State.Via != record.ViaMerges {
		all = all.With(record.UsedApproval{Op: a.Op, By: a.Approval.ApprovedBy})
	}
	for _, key := range slices.Sorted(maps.Keys(p.Covering)) {
		if slices.Contains(p.Covering[key], member) && !slices.Contains(except, key) {
			all = all.With(approvalAt(a, key, member))
		}
	}
	return all
}

// approvalAt returns who approved a root in the plan with a key of [Pass.Covering], and where.
func approvalAt(a *Apply, key, member string) record.UsedApproval {
	used := record.UsedApproval{By: a.approversAt(key, member)}
	if m := a.MergeAt(key); m != nil && m.PR != nil {
		used.Op = project.OpPull(*m.PR, a.Project)
	}
	if words := strings.Fields(key); len(words) > 1 { // the key of any other plan starts with its op and gate
		used.Op = words[0]
		if _, _, ofPull := project.PullOf(used.Op); !ofPull {
			used.Gate = words[1]
		}
	}
	return used
}

// approvedRoot returns the record of a root with its approvals, and without its changes.
func approvedRoot(a *Apply, p *Pass, member string) record.RootChanges {
	root := record.RootChanges{Root: member, Op: coveringOp(a, member), Approvals: approvalsOf(a, p, member)}
	if len(root.Approvals) == 0 {
		root.Approvals = approvalsOf(a, &a.Pass, member)
	}
	for _, m := range slices.Backward(a.Merges) {
		names, _ := a.mergeApprovers(m.Commit)
		if len(names) > 0 && m.PR != nil && m.ApprovedSources[member] != "" {
			root.StillApproved = append(root.StillApproved, *m.PR)
		}
	}
	return root
}

// approversOfResource returns who approved the change of one resource. If possible it leaves out the approvers of the
// merges in others, whose plans did not show that resource.
func approversOfResource(a *Apply, p *Pass, member string, others []string) []string {
	for _, names := range [][]string{a.approversOf(p, member, others...), a.approversOf(p, member), a.approversOf(&a.Pass, member)} {
		if len(names) > 0 {
			return names
		}
	}
	return a.approvers() // the pass has no approval of its own
}

// stampEnds sets when each root that has an outcome got it: at the time in the stored record, or else now.
func stampEnds(roots, stored []record.RootChanges, now string) {
	sameChange := func(x, y record.ResourceChange) bool { return x.Key() == y.Key() }
	for i, root := range roots {
		if root.Outcome == record.OutcomeUnknown {
			continue
		}
		roots[i].EndedAt = now
		for _, old := range stored {
			if old.Root == root.Root && old.Outcome == root.Outcome && old.EndedAt != "" && slices.EqualFunc(old.Resources, root.Resources, sameChange) {
				roots[i].EndedAt = old.EndedAt
			}
		}
	}
}
