package rootstate

import (
	"testing"

	"github.com/chant-bot/chant/engine/record"
)

func TestEveryGuardOnEveryPath(t *testing.T) {
	t.Parallel()
	const ignored Effect = -1
	violate := map[Guard]func(*Env, *Step){
		Green:     func(_ *Env, s *Step) { s.Green = Checked("revoked") },
		Attempt:   func(e *Env, _ *Step) { e.Attempt.Token = "other" },
		Freezes:   func(e *Env, _ *Step) { e.Holds.Add(record.Hold{Cause: record.Frozen, Members: []string{"app"}}) },
		Approvals: func(_ *Env, s *Step) { s.Approvals = Checked("revoked") },
		Gates:     func(_ *Env, s *Step) { s.Gates = Checked("closed") },
		Wanted:    func(_ *Env, s *Step) { s.Wanted = Checked("reverted") },
		Rules:     func(_ *Env, s *Step) { s.Rules = Checked("stricter") },
	}
	for path, effects := range map[Path]map[Guard]Effect{
		GreenApply: {Green: Halt, Attempt: Halt, Freezes: Halt, Approvals: Halt, Gates: Hold, Wanted: Halt, Rules: Halt},
		Promote:    {Green: Halt, Attempt: Halt, Freezes: Halt, Approvals: Halt, Gates: Hold, Wanted: Halt, Rules: Halt},
		Correction: {Green: Halt, Attempt: Halt, Freezes: Halt, Approvals: Halt, Gates: Hold, Wanted: Halt, Rules: Halt},
		Manual:     {Green: ignored, Attempt: ignored, Freezes: Fail, Approvals: Halt, Gates: Hold, Wanted: ignored, Rules: ignored},
		PullEnv:    {Green: ignored, Attempt: ignored, Freezes: ignored, Approvals: ignored, Gates: Fail, Wanted: ignored, Rules: ignored},
	} {
		for guard, edit := range violate {
			env := Env{Attempt: &record.Attempt{Commit: "c1", Token: "mine"}}
			passed := Checked("")
			step := Step{Path: path, Roots: []string{"net", "app"}, Commit: "c1", Token: "mine", Line: []string{"c1"}, Green: passed, Approvals: passed, Wanted: passed, Gates: passed, Rules: passed}
			if got := env.MayStart(step); got != (Refusal{}) {
				t.Fatalf("%s: refused without a reason: %+v", path, got)
			}
			edit(&env, &step)
			switch got, want := env.MayStart(step), effects[guard]; {
			case want == ignored && got == (Refusal{}):
			case got.Guard != guard || got.Effect != want || got.Message == "":
				t.Errorf("%s, %s: got %+v, want the effect %d", path, guard, got, want)
			}
		}
	}
}

func TestAnOmittedCheckRefusesTheStep(t *testing.T) {
	t.Parallel()
	for _, path := range []Path{GreenApply, Promote, Correction, Manual, PullEnv, ""} {
		if got := (Env{}).MayStart(Step{Path: path}); got.Effect == 0 {
			t.Errorf("%q: a step without facts may start", path)
		}
	}
	passed := Checked("")
	unclaimed := Step{Path: GreenApply, Commit: "c1", Line: []string{"c1"}, Green: passed, Approvals: passed, Gates: passed}
	if got := (Env{}).MayStart(unclaimed); got.Guard != Attempt {
		t.Errorf("without an attempt: %+v", got)
	}
}
