package httpd

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/web"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// runningApply is an apply in progress, with the roots that have stopped in it.
type runningApply struct {
	reconciling.Run

	stops rootstate.Stops
}

// readRunning reads whole runs, so it skips the environments in which no root is applying.
func (s *Server) readRunning(ctx context.Context, repo *repoRoots) error {
	repo.running = map[inventory.Place][]runningApply{}
	for _, env := range repo.Envs {
		if !slices.ContainsFunc(env.Roots, func(root inventory.Root) bool { return root.State == rootstate.Applying }) {
			continue
		}
		running, err := s.Facts.Running(ctx, repo.stored.Repo, env.Env, env.Member)
		if err != nil {
			return err
		}
		for _, r := range running {
			repo.running[env.Place] = append(repo.running[env.Place], runningApply{r, applying.StopsSoFar(r.Apply)})
		}
	}
	return nil
}

// showProgress says how far a root is in the newest running apply that has it. The ledger knows that only later.
func showProgress(row *web.RootRow, running []runningApply, words wording) {
	for _, r := range slices.Backward(running) {
		member := r.Apply.Passes().Member(row.Name)
		stop := r.stops[row.Name]
		if member == nil || stop.Cause == record.Applying {
			continue
		}
		row.RunURL = runURL(r.ID)
		switch {
		case stop.Cause == record.Cancelled:
			row.Status = cancelled
			row.Reason = words.text(stop.String())
		case stop.Cause != "":
			row.Status = string(rootstate.StateOf(stop.Cause))
			row.Reason = words.text(stop.String())
		case member.Status == run.Applied:
			row.Status = string(report.Applied)
			row.Reason = "its run continues"
		}
		return
	}
}
