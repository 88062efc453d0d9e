package gather

import (
	"context"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/run"
)

// addApplying names the roots that an earlier approval does not cover, if a running apply has started them all.
func (r Reader) addApplying(ctx context.Context, repo engine.Repo, plan hosting.Plan, in *note.Input) error {
	uncovered := in.Report.Approval.Uncovered
	if len(uncovered) == 0 {
		return nil
	}
	running, err := r.Store.Running(ctx, repo, plan.Env, plan.Project)
	if err != nil {
		return err
	}
	started := map[string]bool{}
	for _, a := range hosting.Applies(running) {
		for _, m := range a.Passes().Members() {
			started[m.Member] = started[m.Member] || m.Status == run.Running || m.Status == run.Applied || m.Status == run.Failed
		}
	}
	var roots []string
	for _, row := range uncovered {
		if !started[row.Member] {
			return nil
		}
		roots = append(roots, row.Member)
	}
	in.Applying = roots
	return nil
}
