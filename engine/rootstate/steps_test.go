package rootstate

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/engine/record"
)

func TestAStepRemembersEveryCommitThatItStarted(t *testing.T) {
	t.Parallel()
	var env Env
	line := []string{"c5", "c4", "c3", "c2", "c1", "base"}
	for _, step := range []struct {
		commit string
		use    StateUse
		want   string
	}{
		{"c1", StateUse{Started: true}, "{base [c1]}"},
		{"c2", StateUse{}, "{base [c1]}"}, // it was not approved
		{"c3", StateUse{Started: true}, "{base [c1 c3]}"},
		{"c4", StateUse{Started: true, Done: true}, "{c4 []}"},
		{"c5", StateUse{Started: true}, "{c4 [c5]}"},
	} {
		step.use.Root = "shop"
		step.use.Stateless = true
		env.recordStates(Apply{Commit: step.commit}, End{States: []StateUse{step.use}}, func(string) bool { return true })
		runs := env.StepRuns()["shop"]
		if got := fmt.Sprint(Deployed(line, []string{runs.Applied}, runs.Started)); got != step.want {
			t.Errorf("after %s: %s, want %s", step.commit, got, step.want)
		}
	}
	env.recordStates(Apply{}, End{Record: &record.Apply{}}, nil)
	if len(env.States.Steps) > 0 {
		t.Errorf("a complete apply leaves %v", env.States.Steps)
	}
}

func TestAStopOfAnEarlierReleaseCountsAsStarted(t *testing.T) {
	t.Parallel()
	env := Env{Holds: record.Holds{Stopped: Stops{"shop": {Cause: record.Failed, Started: "c1"}, "store": {Cause: record.NotApproved}}}}
	if got := fmt.Sprint(env.StepRuns()); got != "map[shop:{ [c1]}]" {
		t.Errorf("StepRuns = %s", got)
	}
}
