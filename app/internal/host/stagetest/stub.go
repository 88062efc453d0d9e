package stagetest

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// Stub has the methods of a fake driver that few tests care about. Embed it.
type Stub struct{}

// Runtime implements stage.Drivers.
func (Stub) Runtime(stage.CredentialKind) kinds.Runtime {
	return kinds.Runtime{}
}

// Machine implements stage.Drivers.
func (Stub) Machine() (stage.Machine, error) {
	return stage.Machine{}, nil
}

// Place implements engine.Driver.
func (Stub) Place(context.Context, engine.Target) (string, error) {
	return "", errors.New("not asked for")
}

// Declared implements engine.Driver.
func (Stub) Declared(string, string, project.Root) (map[string]bool, error) {
	return nil, errors.New("not understood")
}

// Apply implements engine.Driver.
func (Stub) Apply(context.Context, engine.Planned, engine.Sink) (engine.Outcome, error) {
	return engine.Outcome{}, errors.New("not asked for")
}

// Recover implements engine.Driver.
func (Stub) Recover(context.Context, engine.Planned) (engine.Outcome, bool, error) {
	return engine.Outcome{}, false, errors.New("not asked for")
}

// Keeps implements engine.Driver.
func (Stub) Keeps(string) (bool, error) { return false, errors.New("not asked for") }

// Validate implements engine.Driver.
func (Stub) Validate(context.Context, engine.Target) error {
	return errors.New("not valid")
}

// Inspect implements engine.Driver.
func (Stub) Inspect(context.Context, engine.Target) (engine.Planned, error) {
	return engine.Planned{}, nil
}

// StaleOutputs implements engine.Driver.
func (Stub) StaleOutputs(context.Context, engine.StateCheck) ([]engine.StaleOutput, error) {
	return nil, nil
}

// ReleaseLock implements engine.Driver.
func (Stub) ReleaseLock(context.Context, engine.Target, string) error {
	return errors.New("not asked for")
}

// PlanGroup implements engine.Driver. Every member falls back to a plan of its own.
func (Stub) PlanGroup(_ context.Context, t engine.GroupTarget, _ engine.Sink) (planned engine.PlannedGroup, _ error) {
	for _, m := range t.Members {
		planned.Fallbacks = append(planned.Fallbacks, engine.GroupFallback{Member: m.Target.Member, Kind: report.FallbackEngine, Reason: "the fake has no groups"})
	}
	return planned, nil
}

// ApplyGroup implements engine.Driver.
func (Stub) ApplyGroup(context.Context, engine.PlannedGroup, engine.Sink) (engine.GroupOutcome, error) {
	return engine.GroupOutcome{}, errors.New("not asked for")
}

// RecoverGroup implements engine.Driver.
func (Stub) RecoverGroup(context.Context, engine.PlannedGroup) (engine.GroupOutcome, bool, error) {
	return engine.GroupOutcome{}, false, errors.New("not asked for")
}

// Unended implements engine.Driver.
func (Stub) Unended() ([]engine.UnendedGroup, error) {
	return nil, nil
}

// Forget implements engine.Driver.
func (Stub) Forget(engine.UnendedGroup) error {
	return errors.New("not asked for")
}

// Outputs implements engine.Driver.
func (Stub) Outputs(context.Context, engine.Target) (map[string]engine.Output, error) {
	return nil, errors.New("not asked for")
}
