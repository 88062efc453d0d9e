package planning

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// nameUnreviewed warns about each unapproved merge whose code a set would run for the first time.
func (p *planner) nameUnreviewed(ctx context.Context, set *PlanSet) error {
	in, notRun := p.in, set.NotRun()
	running := slices.DeleteFunc(slices.Collect(maps.Keys(set.Members)), func(name string) bool { return notRun[name] })
	if len(running) == 0 || in.Env.DeclaredAt == "" || !in.KeepTrees && in.Onto == "" {
		return nil
	}
	idle, err := p.idleMerges(ctx)
	if err != nil {
		return err
	}
	for _, m := range (rootstate.Range{}).Unreviewed(idle, running) {
		set.Warnings = append(set.Warnings, fmt.Sprintf("%s changed %s with nothing to apply, and nobody approved it; its code runs with this plan, so read commit %s before you approve",
			m.Name, strings.Join(m.Members, ", "), project.Short(m.Commit)))
	}
	return nil
}

// idleMerges returns, by root, the merges that it has passed with an empty plan.
func (s *Session) idleMerges(ctx context.Context) (map[string]record.Idle, error) {
	snap, err := s.in.Site.Snapshot(ctx)
	if err != nil {
		return nil, s.in.unlessWithoutRules(ctx, err)
	}
	return history.In(snap, project.LedgerPrefix(s.in.Project.Member), s.in.Env.Name).Idle(s.Former(), s.Identities)
}
