package stages_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/stages/auditing"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// halfPlanner applies x, fails at y, and does not reach z.
type halfPlanner struct{ *valuePlanner }

func (p halfPlanner) For(engine.Repo, string, string, stage.CredentialKind) (engine.Driver, error) {
	return p, nil
}

func (p halfPlanner) Apply(context.Context, engine.Planned, engine.Sink) (engine.Outcome, error) {
	p.state["x"] = p.next["app"]["x"]
	out := engine.Outcome{Error: "quota", Progress: run.Progress{Rest: record.OutcomeNotStarted}}
	out.Progress.End("a.x", record.OutcomeApplied)
	out.Progress.End("a.y", record.OutcomeFailed)
	return out, nil
}

func TestTheLedgerHasEachOutcomeOfAFailedApply(t *testing.T) {
	t.Parallel()
	e := newEstate(t)
	e.Drivers = halfPlanner{e.planner}
	e.edit(1, estateTF, "x = 1", "x = 2")
	e.edit(1, estateTF, "y = 1", "y = 2")
	e.approved(1, "z = 1", "z = 2")
	e.merge(1)
	e.apply("211")

	e.Drivers = e.planner
	e.approved(2, "x = 2", "x = 3")
	e.merge(2)
	e.apply("322")

	history, err := auditing.Changes(t.Context(), e.site(), &project.Declaration{}, auditing.Filter{})
	e.check(err)
	got := ""
	for _, c := range history.Changes {
		got += fmt.Sprintf("%s %s %v; ", c.Address, c.Outcome, c.Pulls)
	}
	if want := "a.z applied [1]; a.y applied [1]; a.x applied [2]; a.y failed [1]; a.x applied [1]; "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
