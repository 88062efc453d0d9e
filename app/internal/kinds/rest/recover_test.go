package rest

import (
	"context"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
)

type fixedDeployment []Change

func (d fixedDeployment) Plan(context.Context) (Plan, error) { return Plan{Changes: d}, nil }

func (fixedDeployment) Outputs(context.Context) (map[string]engine.Output, error) {
	return map[string]engine.Output{}, nil
}

func (fixedDeployment) Secrets() []string { return nil }

func TestOnlyTheWriteInProgressIsUnknownAfterACrash(t *testing.T) {
	t.Parallel()
	var planned engine.Planned
	var recovered engine.Outcome
	succeed := func(context.Context) error { return nil }
	readAsIfCrashed := func(ctx context.Context) (err error) {
		recovered, _, err = driver{}.Recover(ctx, planned)
		return err
	}
	changes := fixedDeployment{{Address: "a", Write: succeed}, {Address: "b", Write: readAsIfCrashed}, {Address: "c", Write: succeed}}
	d := driver{Spec{Name: "fixed", Open: func(context.Context, Source, Vars) (Deployment, error) { return changes, nil }}}
	dir := t.TempDir()
	planned, err := d.Plan(t.Context(), engine.Target{Member: "app", Worktree: dir, ProjectDir: dir, RunDir: dir}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if out, err := d.Apply(t.Context(), planned, nil); err != nil || out.Error != "" || !recovered.Unknown {
		t.Fatalf("applied: %+v, %v; recovered: %+v", out, err, recovered)
	}
	for address, want := range map[string]record.Outcome{"a": record.OutcomeApplied, "b": record.OutcomeUnknown, "c": record.OutcomeNotStarted} {
		if got := recovered.Progress.ResultOf(changeset.Entry{Address: address, Action: changeset.Create}); got.Outcome != want {
			t.Errorf("%s is %s, want %s", address, got.Outcome, want)
		}
	}
}
