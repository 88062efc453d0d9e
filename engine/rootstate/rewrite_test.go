package rootstate

import (
	"errors"
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/record"
)

func TestMissing(t *testing.T) {
	t.Parallel()
	line := []string{"new", "shared"}
	for want, env := range map[string]Env{
		"":          {Applied: &record.Apply{Commit: "shared"}, Attempt: &record.Attempt{Commit: "new"}},
		"applied":   {Applied: &record.Apply{Commit: "applied"}},
		"failed":    {Applied: &record.Apply{Commit: "shared"}, Attempt: &record.Attempt{Commit: "failed"}},
		"ahead":     {First: &record.FirstRoots{Ahead: map[string]string{"a": "ahead"}}},
		"rewritten": {States: record.States{Rewrite: &record.Rewrite{Commit: "rewritten"}}},
	} {
		if got := env.Missing(line); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if got := (Env{First: &record.FirstRoots{Base: record.Base{Commit: "gone"}}}).Missing(line); got != "" {
		t.Errorf("an environment that has deployed nothing misses %q", got)
	}
}

func TestRestart(t *testing.T) {
	t.Parallel()
	line := []string{"later", "tip", "base", "shared"}
	env := Env{
		Applied: &record.Apply{Commit: "old"}, Attempt: &record.Attempt{Commit: "old"},
		Holds: record.Holds{
			Holds: []record.Hold{{Cause: record.Frozen, Members: []string{"a"}}}, Running: []record.Running{{Member: "b"}},
			Stopped: Stops{"b": {Cause: record.Failed, Started: "old"}},
		},
		States: record.States{
			Roots: map[string]record.State{"a": {Resources: 1, Started: "old"}, "gone": {Resources: 2}, "empty": {}},
			Idle:  map[string]record.Idle{"a": {Merges: []record.IdleMerge{{Commit: "shared"}, {Commit: "old"}}}},
		},
	}
	env.Restart(record.Rewrite{Commit: "tip", Base: "base", Replaced: "old"}, line)
	if got := env.Deployments(); !slices.Equal(got, []string{"base", "tip"}) || env.Root("b").LastRun() != "" || len(env.States.Idle["a"].Merges) != 1 {
		t.Errorf("the old history remains: %v, %+v", got, env)
	}
	if env.Root("a").Freeze == nil || len(env.Holds.Running) != 1 {
		t.Errorf("a freeze or a running step is lost: %+v", env.Holds)
	}
	if got := Abandoned(env.States, []string{"a"}); !slices.Equal(got, []string{"gone"}) {
		t.Errorf("abandoned: %v", got)
	}
	for _, commit := range []string{"base", "shared", "old"} {
		if err := env.Fence(commit, line, ""); !errors.Is(err, record.ErrOlder) {
			t.Errorf("%s may apply: %v", commit, err)
		}
	}
	if err := env.Claim(Promote, record.Attempt{Commit: "tip"}, "", line); err != nil || Unapproved(&env.States) == nil {
		t.Errorf("a promote counts as the approval: %v", err)
	}
	if err := env.Claim(GreenApply, record.Attempt{Commit: "later"}, "", line); err != nil || Unapproved(&env.States) != nil || env.States.Rewrite == nil {
		t.Errorf("after the approved apply has started: %v, %+v", err, env.States.Rewrite)
	}
	env.After(Apply{Path: GreenApply, Commit: "later"}, End{Record: &record.Apply{Commit: "later"}})
	if env.States.Rewrite != nil {
		t.Error("the rewrite outlasts its apply")
	}
}
