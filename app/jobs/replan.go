package jobs

import (
	"context"

	"github.com/chant-bot/chant/engine"
)

// QueueReplan implements hosting.Queue.
func (j *Jobs) QueueReplan(ctx context.Context, repo engine.Repo, change engine.Change, plan int64) error {
	return j.insert(ctx, PlanArgs{RepoKey: repo.Key(), Number: change.Number, Head: change.Head, BaseBranch: change.BaseBranch, Replaces: plan})
}
