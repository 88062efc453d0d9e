package recovery

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/lease"
)

// LeftGroup identifies where an interrupted group was applied.
type LeftGroup struct {
	Repo    string // its key
	Env     string
	Project string

	commit string
}

// OrphanOf returns where a journal's group was applied. If ok is false, only the environment's next apply can recover
// it.
func OrphanOf(u engine.UnendedGroup) (left LeftGroup, ok bool) {
	memo, err := memoOf(u)
	if err != nil {
		return LeftGroup{}, false
	}
	return LeftGroup{memo.Repo, memo.Env, memo.Project, memo.Commit}, memo.Repo != "" && memo.Env != ""
}

// RecoverOrphans recovers an environment's local journals without a run. It returns *lease.Held if
// the environment is busy.
func RecoverOrphans(ctx context.Context, st *stage.Stage, client *repository.Client, left LeftGroup, dir string) error {
	return st.WithLease(ctx, client, left.Env, left.Project, func(*lease.Lease) error {
		declaration, err := client.Declaration(ctx, left.commit)
		if err != nil {
			return err
		}
		policy, err := guards.ManualPolicy(declaration, left.Env)
		if err != nil {
			return err
		}
		session, err := planning.SessionAt(ctx, st, left.commit, left.Project, "tree", planning.PlanInput{Client: client, Env: policy.Env, RunDir: dir})
		if err != nil {
			return err
		}
		ends, err := Recovery{Session: session}.start(ctx)
		if err != nil {
			return err
		}
		return ends.all(ctx)
	})
}

// all recovers the local journals and returns their failures.
func (e *recoverer) all(ctx context.Context) error {
	if _, err := e.recoverLocal(ctx); err != nil {
		return err
	}
	var errs []error
	for _, why := range e.locked {
		errs = append(errs, why)
	}
	return errors.Join(errs...)
}
