package applying

import (
	"context"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Resumption decides which roots a user's request to apply starts again. running are the environment's current
// applies.
func Resumption(t Target, ask rootstate.Request, running []*Apply) (rootstate.Resumption, error) {
	t.records.Holds.Stopped = stoppedNow(t.records, running)
	scope, err := ScopeOf(t.snap, t)
	if err != nil {
		return rootstate.Resumption{}, err
	}
	return t.records.Resume(scope.Range, t.Policy.Env.ByRoot, ask), nil
}

// EndHolds clears the ledger records that stop roots after a cancel, a failure or an interrupted step. It is called
// when a user asks for an apply.
func EndHolds(ctx context.Context, client *repository.Client, projectName, env string, scope rootstate.Scope) error {
	return repository.EditHolds(ctx, client, "Apply requested", project.LedgerPrefix(projectName), env, func(e *rootstate.Env) {
		e.Retry(scope)
		e.ReleaseLost(scope)
	})
}

// MarkRequested makes the next CI job apply a target, although nothing else has changed. That job does not retry
// failed roots by itself.
func MarkRequested(ctx context.Context, client *repository.Client, t Target) error {
	defer repository.SetSnapshot(client, nil)
	return storeMark(ctx, ApplyInput{Client: client, Env: t.Policy.Env.Name, Project: t.projectName}, new(rootstate.RequestMark(t.Commit)))
}

// MarkPaused is MarkRequested for the commit of an apply that its host has stopped between two steps.
func MarkPaused(ctx context.Context, in ApplyInput) error {
	return storeMark(ctx, in, new(rootstate.RequestMark(in.Commit)))
}
