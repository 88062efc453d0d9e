package reconciling

import (
	"context"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
)

// reuseOf says whether a plan may reuse a recent refresh. It may not if a user asked for the plan or reopened the pull
// request.
func (r *Reconciler) reuseOf(ctx context.Context, repo engine.Repo, change engine.Change, request hosting.PlanRequest, places []place) (runctl.Reuse, error) {
	reuse := runctl.Reuse{Accepts: engine.RecentReads}
	if change.Fork {
		reuse.Fork = change.Number
	}
	reopened, err := r.justReopened(ctx, repo, change.Number, places)
	if request.Again || reopened {
		reuse.Accepts = engine.OwnReads
	}
	return reuse, err
}

// justReopened reports whether a pull request was closed, and has had no plan since.
func (r *Reconciler) justReopened(ctx context.Context, repo engine.Repo, number int, places []place) (bool, error) {
	retired, err := hosting.ClosedFact(number).Load(ctx, r.Facts, repo)
	if err != nil || retired == 0 {
		return false, err
	}
	for _, at := range places {
		if r.OnlyEnv != "" && at.Env.Name != r.OnlyEnv {
			continue
		}
		plans, err := r.Store.Earlier(ctx, repo, number, at.Env.Name, at.Project, digest.Digest{})
		if err != nil || len(plans) > 0 && plans[0].ID > retired {
			return false, err
		}
	}
	return true, nil
}
