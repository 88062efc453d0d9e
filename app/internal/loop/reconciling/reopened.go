package reconciling

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/engine"
)

func closedTarget(number int) string { return fmt.Sprintf("closed:%d", number) }

// retirePlans makes a closed pull request start afresh if it is reopened, because states change meanwhile.
// Nobody can review it while it is closed, so later reviews are for the new plan.
func (r *Reconciler) retirePlans(ctx context.Context, repo engine.Repo, number int, views []view) error {
	retired, err := posting.Load[int64](ctx, r.Poster.Posts, repo, closedTarget(number))
	newest := retired
	for _, v := range views {
		if v.plan.ID > retired {
			newest = max(newest, v.plan.ID)
			err = errors.Join(err, r.forgetShown(ctx, repo, number, v))
		}
	}
	if err != nil || newest == retired {
		return err
	}
	return posting.Save(ctx, r.Poster.Posts, repo, closedTarget(number), newest)
}

// forgetShown removes the plans from the history of its note.
func (r *Reconciler) forgetShown(ctx context.Context, repo engine.Repo, number int, v view) error {
	h, err := posting.Load[history](ctx, r.Poster.Posts, repo, historyTarget(number, v))
	if err != nil || h.Digests == nil {
		return err
	}
	clear(h.Digests)
	h.Several = nil
	return posting.Save(ctx, r.Poster.Posts, repo, historyTarget(number, v), h)
}

// withoutRetired leaves out the environments whose plans are all from before the pull request was closed.
func (r *Reconciler) withoutRetired(ctx context.Context, repo engine.Repo, number int, plans []Plan) ([]Plan, error) {
	retired, err := posting.Load[int64](ctx, r.Poster.Posts, repo, closedTarget(number))
	return slices.DeleteFunc(slices.Clone(plans), func(old Plan) bool {
		return !slices.ContainsFunc(plans, func(p Plan) bool { return p.Env == old.Env && p.ID > retired })
	}), err
}
