//go:build e2e || soak

package stages_test

import (
	"context"
	"maps"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/report"
)

// tokenPlanner plans again when it applies. Each value in the new plan is what written makes of it.
type tokenPlanner struct {
	*valuePlanner

	written func(value string) string
}

func (p tokenPlanner) For(engine.Repo, string, string, stage.CredentialKind) (engine.Driver, error) {
	return p, nil
}

func (p tokenPlanner) Apply(ctx context.Context, plan engine.Planned, _ engine.Sink) (engine.Outcome, error) {
	again, err := p.Plan(ctx, plan.Target, nil)
	if err != nil {
		return engine.Outcome{}, err
	}
	next := map[string]string{}
	for _, e := range again.Part.Entries {
		value, _ := e.Attributes[0].After.Text()
		value = p.written(value)
		e.Attributes[0].After, next[e.Address[2:]] = digest.StringOf(value), value
		*again.Part.Member.PlanDigest, _ = digest.Of("again", digest.StringOf(e.Address+value))
	}
	if err = plan.Target.Accept(again); err == nil {
		maps.Copy(p.state, next)
	}
	return engine.Outcome{}, err
}

func (e *estate) writes(written func(string) string) { e.Drivers = tokenPlanner{e.planner, written} }

func approveRound(e *estate, a *applying.Apply) {
	e.t.Helper()
	round := a.Report.Rounds[len(a.Report.Rounds)-1]
	if round.Status != report.WaveWaiting || round.Round < 2 {
		e.t.Fatalf("no round waits: %+v", a.Report.Rounds)
	}
	e.check(e.approveLine("alice", round.Line()))
}

func TestPlansWithTheApplyCredentials(t *testing.T) {
	t.Parallel()
	other := func(value string) string { return value + "w" }
	runInBothModes(t, map[string]func(*estate){
		"a covered plan applies": func(e *estate) {
			e.writes(func(value string) string { return value })
			e.mergeApproved(1, rootB, "= 1", "= 2")
			e.has(0, "2,1,")
		},
		"another plan waits at a round": func(e *estate) {
			e.writes(other)
			e.mergeApproved(1, rootB, "= 1", "= 2")
			e.has(3, "1,1,")
			approveRound(e, e.has(3, "1,1,"))
			e.has(0, "2w,1,")
		},
		"each root of a chain needs one round, on a server": inSoak(func(e *estate) {
			e.writes(other)
			e.edit(1, "c.component.json", "[]", `["b"]`)
			e.edit(1, rootC, "= 1", "= 2")
			e.mergeApproved(1, rootB, "= 1", "= 2")
			for _, state := range []string{"1,1,", "2w,1,"} {
				e.earlier = e.has(3, state)
				approveRound(e, e.earlier)
			}
			e.planner.state["b"] = "2" // so that it has nothing to apply
			e.has(0, "2,2w,")
		}),
		"a round does not cover a third plan": func(e *estate) {
			e.writes(other)
			e.mergeApproved(1, rootB, "= 1", "= 2")
			approveRound(e, e.has(3, "1,1,"))
			suffix := ""
			e.writes(func(value string) string { suffix += "w"; return value + suffix })
			e.has(1, "1,1,")
		},
	})
}
