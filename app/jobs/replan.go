package jobs

import (
	"context"

	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/engine"
)

var _ reconciling.Replanner = (*Jobs)(nil)

// QueueReplan implements reconciling.Replanner.
func (j *Jobs) QueueReplan(ctx context.Context, repo engine.Repo, change engine.Change, plan int64) error {
	return j.insert(ctx, PlanArgs{RepoKey: repo.Key(), Number: change.Number, Head: change.Head, BaseBranch: change.BaseBranch, Replaces: plan})
}
