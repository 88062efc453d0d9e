package approving

import (
	"context"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// deploymentRule returns the review rule at the gate of a release, a fan-out, a manual run or an Op. It excludes the
// authors that the last run stored there.
func (in HandApproval) deploymentRule(ctx context.Context, a gate.Approval) (*gate.ReviewRule, error) {
	snap, err := in.Client.Snapshot(ctx)
	if err != nil || !in.policy(a).ReviewRules {
		return nil, err
	}
	authors, err := guards.WaitingAuthors(snap, project.LedgerPrefix(in.Project), gate.Query{Op: a.Op, Gate: a.Gate, Env: a.Env, Digest: a.Digest})
	return applygates.AuthorsRule(authors), err
}
