package recovery

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/planning"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/lease"
)

// LeftGroup is what the journal of a group's apply says of where it was applied.
type LeftGroup struct {
	Repo   string // its key
	Env    string
	Member string // of the workspace

	commit string
}

// OrphanOf reads it; ok is false where only the next apply of its environment can tell.
func OrphanOf(u engine.UnendedGroup) (left LeftGroup, ok bool) {
	memo, err := memoOf(u)
	if err != nil {
		return LeftGroup{}, false
	}
	return LeftGroup{memo.Repo, memo.Env, memo.Member, memo.Commit}, memo.Repo != "" && memo.Env != ""
}

// RecoverOrphans ends the applies of groups that a killed server left here in an environment, for
// whom others wait who can't. It needs no run, and nothing to apply. The error is
// *lease.Held while somebody works on the environment.
func RecoverOrphans(ctx context.Context, st *stage.Stage, site *repository.Site, left LeftGroup, dir string) error {
	return st.WithLease(ctx, site, left.Env, left.Member, func(*lease.Lease) error {
		declaration, err := site.Declaration(ctx, left.commit)
		if err != nil {
			return err
		}
		policy, err := gating.ManualPolicy(declaration, left.Env)
		if err != nil {
			return err
		}
		session, err := planning.SessionAt(ctx, st, left.commit, left.Member, "tree", planning.PlanInput{Site: site, Env: policy.Env, RunDir: dir})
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

// all ends those whose journals are here, and is the reasons why some can't be.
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
