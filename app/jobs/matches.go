package jobs

import (
	"context"

	"github.com/chant-bot/chant/engine"
)

// Matches is implemented by Sites that also serve the repositories that match a pattern.
type Matches interface {
	// Matched names the matches to sweep. With an error, it returns those that it knows.
	Matched(ctx context.Context) ([]string, error)
	// Ignores reports whether an event is from a match that does not use chant.
	Ignores(ctx context.Context, repo engine.Repo, event engine.Event) (bool, error)
}

// matches starts the sweep of each match. It only logs a forge's failure, because a retry would delay the next sweep.
func (w *sweepWorker) matches(ctx context.Context, sweep SweepArgs) error {
	sites, ok := w.Sites.(Matches)
	if !ok {
		return nil
	}
	names, err := sites.Matched(ctx)
	if err != nil && ctx.Err() == nil {
		w.Log.WarnContext(ctx, "cannot check every repository that matches a pattern", "error", err)
	}
	for _, name := range names {
		if err := w.insert(ctx, SweepRepoArgs{Name: name, Reload: sweep.Reload}); err != nil {
			return err
		}
	}
	return nil
}

func (j *Jobs) ignores(ctx context.Context, repo engine.Repo, event engine.Event) (bool, error) {
	if sites, ok := j.Sites.(Matches); ok {
		return sites.Ignores(ctx, repo, event)
	}
	return false, nil
}
