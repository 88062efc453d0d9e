package applying

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/run"
)

func TestApplyInheritsProgressOnlyForTheSameCommit(t *testing.T) {
	t.Parallel()
	earlier := kept(t)
	stagetest.Must(t, earlier.State.Start("net"))
	stagetest.Must(t, earlier.State.Settle("net", run.Outcome{}))
	read, _ := run.PlannedRead("net", "cidr", digest.Value{}, false).Moved(digest.StringOf("10.0.0.0/16"), false)
	stagetest.Must(t, earlier.State.Hold("app", []run.InputRead{read}))
	for name, tt := range map[string]struct {
		change  func(a *Apply)
		follows bool
	}{
		"the same":       {func(*Apply) {}, true},
		"another commit": {func(a *Apply) { a.Commit = "other" }, false},
		"another base":   {func(a *Apply) { a.Base = "other" }, false},
		"another gate":   {func(a *Apply) { a.Policy.Env.Gate = "other" }, false},
		"another env":    {func(a *Apply) { a.Policy.Env.Name = "other" }, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := kept(t)
			tt.change(a)
			followEarlier(a, earlier)
			_, applied := a.Before.Applied["net"]
			if held := len(a.Before.Held["app"]) == 1; applied != tt.follows || held != tt.follows {
				t.Errorf("applied %v and held %v are taken over, want %v", applied, held, tt.follows)
			}
		})
	}
}
