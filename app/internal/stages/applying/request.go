package applying

import (
	"context"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Resumption decides what a person's request resumes of a target's apply. running are the environment's applies.
func Resumption(t Target, ask rootstate.Request, running []*Apply) (rootstate.Resumption, error) {
	t.records.Holds.Stopped = stoppedNow(t.records, running)
	scope, err := ScopeOf(t.snap, t)
	if err != nil {
		return rootstate.Resumption{}, err
	}
	return t.records.Resume(scope.Range, t.Policy.Env.ByRoot, ask), nil
}

// EndHolds ends the holds after a cancel, a failure or a lost step, because a person has asked for an apply.
func EndHolds(ctx context.Context, site *repository.Site, member, env string, scope rootstate.Scope) error {
	return repository.EditHolds(ctx, site, "Apply requested", project.LedgerPrefix(member), env, func(e *rootstate.Env) {
		e.Retry(scope)
		e.ReleaseLost(scope)
	})
}

// MarkRequested makes the apply of a target due until a job runs it. That job ends no holds itself.
func MarkRequested(ctx context.Context, client *repository.Client, t Target) error {
	defer repository.SetSnapshot(client, nil)
	return storeMark(ctx, ApplyInput{Site: client, Env: t.Policy.Env.Name, Member: t.member}, new(rootstate.RequestMark(t.Commit)))
}

// MarkPaused is MarkRequested for the commit of an apply that its host has stopped between two steps.
func MarkPaused(ctx context.Context, in ApplyInput) error {
	return storeMark(ctx, in, new(rootstate.RequestMark(in.Commit)))
}
