package gather

import (
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
)

func TestPlanTriggers(t *testing.T) {
	t.Parallel()
	policy := func(forks string, drafts bool) *project.Declaration {
		return &project.Declaration{Bot: &project.Bot{Plan: project.PlanPolicy{Forks: forks, Drafts: drafts}}}
	}
	bot := engine.Change{Author: engine.Actor{Bot: true}}
	for name, c := range map[string]struct {
		change engine.Change
		base   *project.Declaration
		want   reconcile.Trigger
	}{
		"a branch of the repository":                  {engine.Change{}, policy("never", false), reconcile.PlanAlways},
		"a branch where nothing is declared":          {engine.Change{}, &project.Declaration{}, reconcile.PlanAlways},
		"a fork":                                      {engine.Change{Fork: true}, policy("never", true), reconcile.PlanNever},
		"a fork where nothing is declared":            {engine.Change{Fork: true}, &project.Declaration{}, reconcile.PlanNever},
		"a fork where forks are planned on command":   {engine.Change{Fork: true}, policy("on-command", true), reconcile.PlanOnRequest},
		"a fork's draft where forks never are":        {engine.Change{Fork: true, Draft: true}, policy("never", true), reconcile.PlanNever},
		"a bot's fork where forks never are":          {engine.Change{Fork: true, Author: bot.Author}, policy("never", true), reconcile.PlanNever},
		"a draft":                                     {engine.Change{Draft: true}, policy("never", false), reconcile.PlanOnRequest},
		"a draft where drafts are planned":            {engine.Change{Draft: true}, policy("never", true), reconcile.PlanAlways},
		"a bot's":                                     {bot, policy("on-command", true), reconcile.PlanOnRequest},
		"a first-time author's":                       {engine.Change{FirstTimer: true}, policy("on-command", true), reconcile.PlanOnRequest},
		"a first-time author's draft, drafts allowed": {engine.Change{FirstTimer: true, Draft: true}, policy("never", true), reconcile.PlanOnRequest},
	} {
		if got, why := PullOf(c.change).Trigger(c.base); got != c.want || (why == "") != (got == reconcile.PlanAlways) {
			t.Errorf("%s: %v %q; want %v", name, got, why, c.want)
		}
	}
}
