package jobs

import "context"

// matches starts the sweep of each match. It only logs a forge's failure, because a retry would delay the next sweep.
func (w *sweepWorker) matches(ctx context.Context, sweep SweepArgs) error {
	names, err := w.Sites.Matched(ctx)
	if err != nil && ctx.Err() == nil {
		w.Log.WarnContext(ctx, "cannot check every repository that matches a pattern", "error", err)
	}
	for _, name := range names {
		if err := w.Queue.insert(ctx, SweepRepoArgs{Name: name, Reload: sweep.Reload}); err != nil {
			return err
		}
	}
	return nil
}
