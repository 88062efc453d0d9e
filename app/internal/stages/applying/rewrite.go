package applying

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// approveRewrite asks the commit's gate for every root, even if the plans are empty. The approvals of merges
// do not count, because nobody has seen what else the rewrite changed.
func approveRewrite(ctx context.Context, st *stage.Stage, in ApplyInput, t Target, a *Apply, r *record.Rewrite) error {
	warning := fmt.Sprintf("%s was rewritten, and no longer has %s. So every root is planned, and this plan needs an approval under the earlier rules",
		a.Branch, project.Short(r.Replaced))
	a.Report.Warnings = append(a.Report.Warnings, warning)
	planned := slices.Sorted(maps.Keys(a.Set.Members))
	for _, root := range rootstate.Abandoned(*a.States, slices.Concat(a.Members, planned)) {
		notice := fmt.Sprintf("root %s is gone since the rewrite, and its resources are left behind; to destroy them, restore and apply the root, and then remove it", root)
		a.Report.Warnings = append(a.Report.Warnings, notice)
		a.Report.StateChanges = append(a.Report.StateChanges, notice)
	}
	var covered cover.Report
	for _, member := range planned {
		covered.Members = append(covered.Members, cover.Verdict{Member: member, Status: cover.Uncovered, Code: cover.CodeNotApproved, Reason: a.Branch + " was rewritten"})
	}
	a.Report.Green.Cover = coverRows(covered)
	return decideGate(ctx, st, in, t, a, covered)
}

// whyOffBranch explains that the branch has lost a deployed commit, and has no new one yet.
func whyOffBranch(branch, env, missing string) string {
	return fmt.Sprintf("%s was rewritten or reset, and no longer has %s, which %s has deployed; the next new commit plans every root and asks for an approval",
		branch, project.Short(missing), env)
}
