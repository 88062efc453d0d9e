package waiting

import (
	"strings"
	"testing"
)

func TestStepOfAnEarlierEnvironment(t *testing.T) {
	t.Parallel()
	const url = "https://chant.example/runs/4"
	red := NotGreen{Commit: "tip", Failed: []string{"unit"}}.Wait()
	for name, c := range map[string]struct {
		facts       Ahead
		cause, step string
	}{
		"reset":        {Ahead{Missing: "old", Push: "push", Run: Approval}, "no longer has `old`", "Merge or push any change"},
		"rewrite":      {Ahead{Rewrite: "tip", Push: "tip", Run: Approval, URL: url}, "`main` since it was rewritten", "review it on [its run page](" + url + ")"},
		"red rewrite":  {Ahead{Rewrite: "tip", NotGreen: red}, "rewritten", "`unit` failed. Re-run the check"},
		"push":         {Ahead{Push: "push", Run: Approval, URL: url}, "`push`, which has no pull request", "post the approve line"},
		"no pages":     {Ahead{Push: "push", Run: Approval}, "`push`", "the status `chant/apply@dev` of `green` links to"},
		"failed":       {Ahead{Push: "push", Run: Failed}, "`push`", "Comment `chant apply dev`"},
		"running":      {Ahead{Push: "push", Run: Applying}, "`push`", "in progress"},
		"frozen":       {Ahead{Push: "push", Run: Frozen, Verdict: "1 root frozen"}, "`push`", "1 root frozen"},
		"not on merge": {Ahead{Push: "push"}, "`push`", "someone has to apply `green`"},
		"in CI":        {Ahead{Push: "push", OnMerge: true, ByJob: true}, "`push`", "A CI job applies it"},
		"not started":  {Ahead{Push: "push", OnMerge: true}, "`push`", "has not started"},
	} {
		c.facts.Env = "dev"
		c.facts.Branch = "main"
		c.facts.Status = "chant/apply@dev"
		c.facts.Green = "green"
		if got := c.facts.Step(); !strings.Contains(got, c.cause) || !strings.Contains(got, c.step) {
			t.Errorf("%s: got %q, want %q and %q", name, got, c.cause, c.step)
		}
	}
}

func TestAnAwaitedPullRequestHasItsOwnStep(t *testing.T) {
	t.Parallel()
	if got := (Ahead{Env: "dev", Run: Approval}).Step(); got != "" {
		t.Errorf("got %q", got)
	}
}
