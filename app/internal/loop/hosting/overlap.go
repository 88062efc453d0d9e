package hosting

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/run"
)

// Applies returns the applies of some runs.
func Applies(runs []Run) []*applying.Apply {
	applies := make([]*applying.Apply, len(runs))
	for i, run := range runs {
		applies[i] = run.Apply
	}
	return applies
}

// Awaited returns the runs that were busy with some roots of an apply, which therefore skipped them, and all other runs of
// their commits.
func (h *Host) Awaited(ctx context.Context, repo engine.Repo, a *applying.Apply) (all []Run, _ error) {
	if a == nil {
		return nil, nil
	}
	for _, commit := range applying.Awaited(a) {
		runs, err := h.Store.RunsAt(ctx, repo, a.Report.Env, a.Project, commit)
		if err != nil {
			return nil, err
		}
		all = append(all, runs...)
	}
	return all, nil
}

// MayJoin reports whether an apply in an environment and project may start beside the running ones.
func MayJoin(at place, running []Run) bool {
	return applying.CanOverlap(at.Env) && !slices.ContainsFunc(running, func(run Run) bool { return !applying.Admits(run.Apply) })
}

// DueBehind describes an apply that is due but has not started, with the running apply that it waits for, if any.
func DueBehind(commit string, at place, running []Run) mergestatus.Due {
	due := mergestatus.Due{Commit: commit}
	if len(running) == 0 || MayJoin(at, running) {
		return due
	}
	due.Behind = running[0].Apply.Report.Head
	for _, m := range running[0].Apply.Passes().Members() {
		if m.Status == run.Running || m.Status == run.Pending {
			due.Roots = append(due.Roots, m.Member)
		}
	}
	return due
}

// RunOf returns the ID of the running apply that includes a merge. It is 0 unless several applies are running in the
// environment and project.
func (h *Host) RunOf(ctx context.Context, repo engine.Repo, at place, merge string) (id int64, _ error) {
	running, err := h.Store.Running(ctx, repo, at.Env.Name, at.Project)
	if err != nil || len(running) < 2 {
		return 0, err
	}
	own, _, err := h.Store.RunCarrying(ctx, repo, at.Env.Name, at.Project, merge)
	if own.Status != RunRunning {
		return 0, err
	}
	return own.ID, err
}
