package jobs

import (
	"context"

	"github.com/chant-bot/chant/app/internal/reconciling"
	"github.com/chant-bot/chant/engine"
)

var _ reconciling.Replanner = (*Jobs)(nil)

// lowestPriority is River's: such a job starts when no other waits in its queue.
const lowestPriority = 4

// QueueReplan implements reconciling.Replanner.
func (j *Jobs) QueueReplan(ctx context.Context, repo engine.Repo, change engine.Change, plan int64) error {
	return j.insert(ctx, PlanArgs{RepoKey: repo.Key(), Number: change.Number, Head: change.Head, BaseBranch: change.BaseBranch, Replaces: plan})
}
