package jobs

import (
	"context"

	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
)

// RaisePulls implements reconciling.PullRaiser.
func (j *Jobs) RaisePulls(ctx context.Context, repo engine.Repo, wanted func(number int) (bool, error)) error {
	subjects, err := j.Subjects.ToSettle(ctx)
	for _, s := range subjects {
		if s.RepoKey != repo.Key() || s.Kind != store.SubjectPull {
			continue
		}
		number, err := numberOf(s.Name)
		if err != nil {
			return err
		}
		raise, err := wanted(number)
		if raise {
			err = j.Raise(ctx, repo, reconciling.PullOf(number))
		}
		if err != nil {
			return err
		}
	}
	return err
}
