//go:build e2e || soak

package stages_test

import (
	"context"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine"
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
