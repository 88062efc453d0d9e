package reconciling

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// RaiseSwitchedOn reconciles the unapplied merges below each new record that turns on applyOnMerge.
// They were shown as finished, and now wait.
func RaiseSwitchedOn(ctx context.Context, r *Reconciler, client *repository.Client, branch string, records []record.Merge) (err error) {
	for _, m := range records {
		declares := func(commit string, onMerge bool) bool {
			d, err := client.Declaration(ctx, commit)
			return err == nil && slices.ContainsFunc(d.EnvsOf(branch, r.DefaultEnv), func(e project.Env) bool { return e.Name == m.Env && e.ApplyOnMerge == onMerge })
		}
		if declares(m.Base, false) && declares(m.Commit, true) {
			err = errors.Join(err, r.raiseMergesBelow(ctx, client, m))
		}
	}
	return err
}

func (r *Reconciler) raiseMergesBelow(ctx context.Context, client *repository.Client, m record.Merge) error {
	snap, err := client.Ledger.Fetched(ctx)
	if err != nil {
		return err
	}
	prefix := project.LedgerPrefix(m.Member)
	env, err := repository.ReadDeployed(snap, prefix, m.Env)
	if err != nil {
		return err
	}
	line, err := repository.MainlineOf(client, snap, m.Env, m.Member).Walk(ctx, m.Base, git.Walk{Max: repository.SearchDepth, Stop: env.Base()})
	for _, c := range line {
		earlier, readErr := repository.ReadMerge(snap, prefix, m.Env, c.SHA)
		err = errors.Join(err, readErr)
		if earlier != nil && earlier.PR != nil && earlier.Status != string(report.Nothing) {
			err = errors.Join(err, r.raise(ctx, client.Repo, PullOf(*earlier.PR)))
		}
	}
	return err
}
