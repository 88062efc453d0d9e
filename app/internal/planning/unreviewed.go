package planning

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/rootstate"
	"github.com/chant-bot/chant/engine/project"
)

// nameUnreviewed warns about each unapproved merge whose code a set would run for the first time.
func (p *planner) nameUnreviewed(ctx context.Context, set *PlanSet) error {
	in, notRun := p.in, set.NotRun()
	running := slices.DeleteFunc(slices.Collect(maps.Keys(set.Members)), func(name string) bool { return notRun[name] })
	if len(running) == 0 || in.Env.DeclaredAt == "" || !in.KeepTrees && in.Onto == "" {
		return nil
	}
	snap, err := in.Site.Snapshot(ctx)
	if err != nil {
		return in.unlessWithoutRules(ctx, err)
	}
	var env rootstate.Env
	for _, name := range append([]string{in.Env.Name}, p.Former()...) {
		records, err := repository.ReadStates(snap, project.LedgerPrefix(in.Project.Member), name)
		if err != nil {
			return err
		}
		env.Inherit(records)
	}
	if len(env.States.Idle) == 0 {
		return nil
	}
	env.Follow(p.Identities())
	for _, m := range (rootstate.Range{}).Unreviewed(env.States.Idle, running) {
		set.Warnings = append(set.Warnings, fmt.Sprintf("%s changed %s with nothing to apply, and nobody approved it; its code runs with this plan, so read commit %s before you approve",
			m.Name, strings.Join(m.Members, ", "), project.Short(m.Commit)))
	}
	return nil
}
