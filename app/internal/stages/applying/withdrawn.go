package applying

import (
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// findReverted finds the members with a change that is undone on a branch. A person chooses the commit
// of a release, so there only the reverts since its start count.
func (a *Apply) findReverted(ctx context.Context, session *planning.Session, line []git.Commit) (err error) {
	if a.Correction != nil || a.revertedAt == line[0].SHA {
		return nil
	}
	later := history.Later{Clone: session.Input().Site.Clone, Project: planning.Declared{Session: session}, Range: a.span().Range, Line: line, Since: a.Commit}
	later.Env = a.Policy.Env.Name
	if a.Release != nil {
		later.Since = a.Policy.Env.DeclaredAt
	}
	a.reverted, err = later.Reverted(ctx, slices.Sorted(maps.Keys(a.Set.Members)))
	if err == nil {
		a.revertedAt = line[0].SHA
	}
	return err
}

// checkWanted checks that nobody has cancelled or reverted the change of a step. By root, it stops only that
// step's members. As a whole, any unfinished member counts.
func (ex *execution) checkWanted(ctx context.Context, env rootstate.Env, tasks []*executor.Task) (rootstate.Check, error) {
	a := ex.apply
	if err := a.findReverted(ctx, ex.reader, ex.line); err != nil {
		return rootstate.Check{}, err
	}
	members := ex.unfinished()
	if a.byRoot() {
		members = nil
		for _, t := range tasks {
			members = append(members, t.Member())
		}
	}
	env.Retry(rootstate.Scope{All: a.Retry, AskedAt: a.StartedAt})
	stops := a.span().Withdrawn(members, env.Holds, a.reverted)
	if len(stops) == 0 {
		return rootstate.Checked(""), nil
	}
	first := slices.Min(slices.Collect(maps.Keys(stops)))
	if a.byRoot() {
		a.addStops(stops, members, first)
	}
	return rootstate.Checked(first + " " + stops[first].String()), nil
}

// addStops takes the members of a step out of a running apply. Those without a stop wait for the member first.
func (a *Apply) addStops(stops rootstate.Stops, members []string, first string) {
	all := rootstate.Stops{}
	for _, name := range members {
		all[name] = record.Stop{Cause: record.Dependency, By: first}
	}
	maps.Copy(all, a.Stops)
	maps.Copy(all, stops)
	a.Stops = all
}
