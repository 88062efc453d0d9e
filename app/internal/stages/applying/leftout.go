package applying

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/removals"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// findLeftOut finds the roots that the declaration's rules no longer match, and warns of the merged changes that they
// will never get. It refuses if such a root was not excluded on purpose.
func (rn *runner) findLeftOut(ctx context.Context) (rootstate.LeftOut, error) {
	a := rn.apply
	left := rootstate.LeftOut{States: rn.session.Left.States, Missed: map[string][]string{}, Abandons: rn.session.Input().Project.Abandons}
	left.Awaited = rn.session.Scope.AwaitedStates()
	for _, m := range a.Merges {
		roots, err := rn.missedRoots(ctx, m)
		if err != nil {
			return left, err
		}
		if len(roots) > 0 && a.Correction == nil {
			if err := rn.session.Left.RefuseLeftOut(ctx, rn.session.Scope, m); err != nil {
				return left, err
			}
		}
		left.Missed[m.Commit] = roots
		for _, root := range roots {
			notice := fmt.Sprintf("root %s is left out by the rules, so it misses the change of %s; to make that change, declare the root again", root, rootstate.MergeName(m))
			a.Set.Warnings = append(a.Set.Warnings, notice)
			a.Set.StateChanges = append(a.Set.StateChanges, notice)
		}
	}
	return left, nil
}

// missedRoots returns the roots of a merge that stopped being declared after it, or between its approval and the merge.
func (rn *runner) missedRoots(ctx context.Context, m record.Merge) ([]string, error) {
	a := rn.apply
	t := &rn.target
	gone := func(roots []string) []string {
		return slices.DeleteFunc(lists.Without(roots, a.Members), func(root string) bool {
			return root == project.RulesMember || t.records.HasRun(rootstate.Range{Commits: a.Range, Ahead: a.Ahead}, root, m.Commit)
		})
	}
	missed, err := removals.LeftOut(ctx, rn.session.Scope, m, m.Commit, gone(m.Changed))
	if err != nil || m.PR == nil {
		return missed, err
	}
	approval, err := t.lastApproval(m)
	if err != nil || digest.Same(approval.PlanDigest, m.Digest) || repository.IndexOf(t.line, approval.Base) < 0 {
		return missed, err
	}
	approved := guards.ApprovedDocument(t.snap, t.Prefix, approval)
	if approved == nil { // not stored, for example if a CI job recorded the approval
		earlier, err := removals.LeftOutByFiles(ctx, rn.session.Scope, m, approval.Base)
		return lists.Union(missed, gone(earlier)), err
	}
	earlier, err := removals.LeftOut(ctx, rn.session.Scope, m, approval.Base, gone(applygates.MembersOf(approved)))
	return lists.Union(missed, earlier), err
}

// lastApproval returns the newest approval of a merged pull request, or the zero Record.
func (t *Target) lastApproval(m record.Merge) (gate.Record, error) {
	lines, err := guards.GateLines(t.snap, t.Prefix, m.Op)
	for _, l := range slices.Backward(lines) {
		if l.IsResolution() && l.Gate == m.Gate && cmp.Or(l.Environment, m.Env) == m.Env {
			return l, nil
		}
	}
	return gate.Record{}, err
}
