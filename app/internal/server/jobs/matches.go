package jobs

import "context"

// matches queues a sweep of each repository that matches a pattern in the settings. It only logs a failure of the forge,
// because a retry would delay the next sweep.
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
