package history

import (
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Idle returns, by root, the merges whose code it never ran because its plan was empty. former are the environments
// whose states this one took over. roots, if not nil, lists the current roots, so that renames are followed.
func (r Records) Idle(former []string, roots func() []rootstate.Identity) (map[string]record.Idle, error) {
	var env rootstate.Env
	for _, name := range append([]string{r.env}, former...) {
		records, err := repository.ReadStates(r.snap, r.prefix, name)
		if err != nil {
			return nil, err
		}
		env.Inherit(records)
	}
	if len(env.States.Idle) > 0 && roots != nil {
		env.Follow(roots())
	}
	return env.States.Idle, nil
}

// NotRun returns, by root, the merges whose code counts as deployed but has never run. These are the merges that left
// its plan empty, and those whose files it began to use later. A merge whose approval has been revoked is marked
// unreviewed.
func (r Records) NotRun(span rootstate.Span) (map[string]record.Idle, error) {
	idle := maps.Clone(span.IdleAndAdopted())
	merges, err := r.everRevoked(idle)
	if err != nil || len(merges) == 0 {
		return idle, err
	}
	revoked, err := r.Revocations(merges, nil)
	merges = slices.DeleteFunc(merges, func(m record.Merge) bool { return revoked[m.Commit].By == "" })
	for root, passed := range idle {
		idle[root] = rootstate.WithRevoked(passed, merges)
	}
	return idle, err
}

// everRevoked returns the records of those merges in idle whose pull requests have a revocation.
func (r Records) everRevoked(idle map[string]record.Idle) ([]record.Merge, error) {
	pulls := map[string]int{}
	for _, passed := range idle {
		for _, m := range passed.Merges {
			if m.PR != 0 {
				pulls[m.Commit] = m.PR
			}
		}
	}
	var commits []string
	for commit, number := range pulls {
		lines, err := r.lines(project.OpPull(number, r.projectName()))
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(lines, func(l gate.Record) bool { return l.RevokedBy != "" }) {
			commits = append(commits, commit)
		}
	}
	merges, unreadable := r.Merges(commits)
	if len(unreadable) > 0 {
		return nil, unreadable[0].Err
	}
	return merges, nil
}

// Unreviewed returns the merges that some roots, or all if roots is nil, have deployed without an approval.
func (r Records) Unreviewed(ctx context.Context, client *repository.Client, roots []string) ([]cover.Included, error) {
	idle, err := r.NotRunBelow(ctx, client, rootstate.Span{}, guards.Origin{})
	return rootstate.Range{}.Unreviewed(idle, roots), err
}

// NotRunBelow is like NotRun, for the plan of a pull request. below is the result of [Records.Below].
func (r Records) NotRunBelow(ctx context.Context, client *repository.Client, below rootstate.Span, plan guards.Origin) (_ map[string]record.Idle, err error) {
	below.Idle, err = r.Idle(nil, nil)
	if err != nil {
		return nil, err
	}
	below.Idle = below.IdleUnderNewNames(plan.Renamed)
	below.Idle = rootstate.WithAdopted(below.Idle, below.Adopt(plan.Uses))
	idle, err := r.NotRun(below)
	if err != nil {
		return nil, err
	}
	return repository.ResolveIdle(ctx, client, idle)
}
