package commands

import (
	"context"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/rootstate"
)

// releaseLost handles `chant apply` where the commit is applied, but a repair or a drift correction is stopped because the
// result of an interrupted step is unknown. It releases those roots.
func (rs *resumer) releaseLost(ctx context.Context, at place, t applying.Target, named []string) (rootstate.Resumption, error) {
	roots := applying.LostRoots(t)
	if len(named) > 0 {
		roots = lists.Among(roots, named)
	}
	if len(roots) == 0 {
		return rootstate.Resumption{}, nil
	}
	scope := rootstate.Scope{Roots: roots}
	if err := applying.EndHolds(ctx, rs.client, at.Project, at.Env.Name, scope); err != nil {
		return rootstate.Resumption{}, err
	}
	if !rs.ByJob(at) {
		run, found, err := rs.Store.NewestRun(ctx, rs.client.Repo, at.Env.Name, at.Project)
		if err == nil && found && applying.OpenCorrection(run.Apply) {
			err = rs.queueResume(ctx, at.Env.Name, at.Project, scope)
		}
		if err != nil {
			return rootstate.Resumption{}, err
		}
	}
	return rootstate.Resumption{Scope: scope, Starts: true}, rs.Queue.Raise(ctx, rs.client.Repo, hosting.BranchOf(rs.branch))
}
