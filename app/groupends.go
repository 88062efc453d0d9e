package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/server/logs"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/recovery"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/lease"
)

// groupEnder recovers the interrupted group applies in this state directory that no run resumes. Another replica may
// have taken a run over, but it lacks the group's journal, and so waits for this replica.
type groupEnder struct {
	drivers *drivers
	sites   *sites
	facts   *storage.Facts
	stage   *stage.Stage
	log     *slog.Logger
}

// endLeft recovers the interrupted group applies, and logs a failure. It is called repeatedly, because a run may be given
// up later, or the ledger may be unreachable.
func (g *groupEnder) endLeft(ctx context.Context) {
	if err := g.endAll(ctx); err != nil && ctx.Err() == nil {
		g.log.WarnContext(ctx, "cannot recover an interrupted group apply yet", "error", err)
	}
}

func (g *groupEnder) endAll(ctx context.Context) error {
	left, err := g.drivers.unendedGroups()
	if err != nil {
		return err
	}
	var errs []error
	done := map[recovery.LeftGroup]bool{}
	for _, u := range left {
		if at, ok := recovery.OrphanOf(u); ok && !done[at] {
			done[at] = true
			errs = append(errs, g.end(ctx, at))
		}
	}
	return errors.Join(errs...)
}

// end recovers the interrupted group applies of one environment, unless a run is active there or holds its lease.
func (g *groupEnder) end(ctx context.Context, left recovery.LeftGroup) error {
	client, err := g.sites.Open(ctx, left.Repo)
	if err != nil {
		return err
	}
	ctx = logs.With(ctx, slog.String(logs.Repository, client.Repo.FullName()), slog.String("env", left.Env))
	if running, err := g.facts.RunningIDs(ctx, left.Repo, left.Env, left.Project); err != nil || len(running) > 0 {
		return err
	}
	dir := filepath.Join(g.stage.Dir, "apply-"+g.stage.NewID()) // named like a run's, so a restart removes it
	defer func() { _ = git.RemoveWorktree(dir) }()
	err = recovery.RecoverOrphans(ctx, g.stage, client, left, dir)
	if _, held := errors.AsType[*lease.Held](err); held {
		return nil
	}
	if err != nil {
		return fmt.Errorf("%s, env %s: %w", client.Repo.FullName(), left.Env, err)
	}
	g.log.InfoContext(ctx, "recovered an interrupted group apply")
	return nil
}
