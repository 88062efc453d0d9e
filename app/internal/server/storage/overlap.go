package storage

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/store"
)

// RunningIDs lists the applies of an environment and workspace project that have not ended, oldest first.
func (f *Facts) RunningIDs(ctx context.Context, repoKey, env, projectName string) ([]int64, error) {
	return f.Runs.IDsInStatus(ctx, store.RunTarget{RepoKey: repoKey, Env: env, Project: projectName}, string(hosting.RunRunning))
}

// Running implements hosting.Store.
func (f *Facts) Running(ctx context.Context, repo engine.Repo, env, projectName string) ([]hosting.Run, error) {
	ids, err := f.RunningIDs(ctx, repo.Key(), env, projectName)
	if err != nil {
		return nil, err
	}
	runs, err := f.runsOf(ctx, ids)
	return slices.DeleteFunc(runs, func(run hosting.Run) bool { return run.Status != hosting.RunRunning }), err
}

// RunsAt implements hosting.Store.
func (f *Facts) RunsAt(ctx context.Context, repo engine.Repo, env, projectName, commit string) ([]hosting.Run, error) {
	ids, err := f.Runs.IDsAt(ctx, store.RunTarget{RepoKey: repo.Key(), Env: env, Project: projectName}, commit)
	if err != nil {
		return nil, err
	}
	return f.runsOf(ctx, ids)
}

func (f *Facts) runsOf(ctx context.Context, ids []int64) ([]hosting.Run, error) {
	runs := make([]hosting.Run, len(ids))
	for i, id := range ids {
		var err error
		if runs[i], err = f.Run(ctx, id); err != nil {
			return nil, err
		}
	}
	return runs, nil
}
