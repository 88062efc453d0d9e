package applying

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// approveRewrite asks the commit's gate for every root, even if the plans are empty. The approvals of merges
// do not count, because nobody has seen what else the rewrite changed.
func (rn *runner) approveRewrite(ctx context.Context, r *record.Rewrite) error {
	a := rn.apply
	warning := fmt.Sprintf("%s was rewritten, and no longer has %s. So every root is planned, and this plan needs an approval under the earlier rules",
		a.Branch, project.Short(r.Replaced))
	a.warn(warning)
	planned := slices.Sorted(maps.Keys(a.Set.Members))
	for _, root := range rootstate.Abandoned(*a.States, slices.Concat(a.Members, planned)) {
		notice := fmt.Sprintf("root %s is gone since the rewrite, and its resources are left behind; to destroy them, restore and apply the root, and then remove it", root)
		a.warnOfState(notice)
	}
	var covered cover.Report
	for _, member := range planned {
		covered.Members = append(covered.Members, cover.Verdict{Member: member, Status: cover.Uncovered, Code: cover.CodeNotApproved, Reason: a.Branch + " was rewritten"})
	}
	a.setCover(covered)
	return rn.decideGate(ctx, covered)
}

// whyOffBranch explains that the branch has lost a deployed commit, and has no new one yet.
func whyOffBranch(branch, env, missing string) string {
	return fmt.Sprintf("%s was rewritten or reset, and no longer has %s, which %s has deployed; the next new commit plans every root and asks for an approval",
		branch, project.Short(missing), env)
}
