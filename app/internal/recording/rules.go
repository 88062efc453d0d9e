package recording

import (
	"context"

	"github.com/chant-bot/chant/app/internal/planning"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// heldRules returns the commits whose rules hold after a merge, because their owners did not approve a change.
func (r *recording) heldRules(ctx context.Context, snap *ledger.Snapshot, m record.Merge) ([]string, error) {
	if m.ApprovedSources[project.RulesMember] != "" {
		return nil, nil
	}
	rules, err := repository.ReadRules(ctx, r.in.Site, snap, r.policy.Env, m.Member)
	if err != nil {
		return nil, err
	}
	merged, err := rules.Planned(ctx, m.Commit)
	_, held := rules.Changes(merged)
	return held, err
}

// RulesMoved reports whether a plan was checked by other rules than the environment has now.
func RulesMoved(ctx context.Context, snap *ledger.Snapshot, q PullQuestion) (bool, error) {
	rules, err := repository.ReadRules(ctx, q.Site, snap, q.Policy.Env, q.Member)
	return err == nil && rules.Key() != planning.OriginOf(q.Plan.Shown).Rules, err
}

// sameRules reports whether a pull request's plan can stand for its merge's. Planning again reports an error.
func (r *recording) sameRules(ctx context.Context, member string, plan StoredPlan) bool {
	snap, err := r.in.Site.Snapshot(ctx)
	if err != nil {
		return false
	}
	moved, err := RulesMoved(ctx, snap, r.question(draftRecord{member: member, plan: plan}))
	return err == nil && !moved
}
