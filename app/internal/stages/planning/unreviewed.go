package planning

import (
	"cmp"
	"context"
	"maps"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// addUnreviewed warns about each unapproved merge whose code an apply would run for the first time. For a pull request,
// the note lists those merges whenever it is rendered, so the set only stores the facts that the ledger lacks.
func (p *planner) addUnreviewed(ctx context.Context, set *PlanSet, members []*member) error {
	in := p.in
	if len(members) == 0 || !in.needsApproval() {
		return nil
	}
	idle, uses, err := p.notRun(ctx, members)
	set.uses = uses
	if err != nil || in.Onto != "" {
		return err
	}
	unchanged := set.NotRun()
	maps.DeleteFunc(idle, func(name string, _ record.Idle) bool { return set.Members[name] == nil || unchanged[name] })
	for _, m := range (rootstate.Range{}).Unreviewed(idle, nil) {
		set.Warnings = append(set.Warnings, applygates.UnreviewedRow(m, idle).Warning())
	}
	return nil
}

// notRun returns, by root, the merges whose code has not run yet: those for which its plan was empty, and those whose
// files it now starts to use. uses is the value for guards.Origin.Uses.
func (s *Session) notRun(ctx context.Context, members []*member) (idle map[string]record.Idle, uses map[string][]string, _ error) {
	in := s.in
	snap, err := in.Client.Snapshot(ctx)
	if err != nil {
		return nil, nil, in.unlessLedgerIsOptional(ctx, err)
	}
	records := history.In(snap, project.LedgerPrefix(in.Project.ProjectName), in.Env.Name)
	var below rootstate.Span
	if in.scope.History.TracksStates() {
		origin := guards.Origin{Base: cmp.Or(in.Onto, in.Checkout.Commit), Renamed: in.left.Renamed}
		below, err = records.Below(ctx, in.Client, origin, nil, in.Env.ApplyOnMerge)
		if err != nil {
			return nil, nil, err
		}
	}
	below.Idle, err = records.Idle(s.Scope.Former, s.Scope.Identities)
	if err != nil {
		return nil, nil, err
	}
	if in.Onto != "" {
		pull := history.Pull{Below: below, Base: in.Onto, Merged: in.Checkout.Commit, Roots: emptyStates(members), Renamed: in.left.Renamed}
		uses, err = records.Uses(ctx, in.Client.Clone, Declared{Session: s}, pull)
		if err != nil {
			return nil, nil, err
		}
	}
	below.Idle = rootstate.WithAdopted(below.Idle, below.Adopt(uses))
	idle, err = records.NotRun(below)
	return idle, uses, err
}

// emptyStates reports for each member whether its state is empty.
func emptyStates(members []*member) map[string]bool {
	empty := map[string]bool{}
	for _, m := range members {
		stored := m.planned.Planned.Stored
		empty[m.name] = stored != nil && stored.Empty
	}
	return empty
}
