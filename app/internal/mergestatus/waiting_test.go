package mergestatus

import (
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

func expect(t *testing.T, name string, got Wait, reason Reason, failure bool, text string) {
	t.Helper()
	if got.Reason != reason || got.Failure != failure || !strings.Contains(got.Description, text) {
		t.Errorf("%s: got %+v, want %s, failure %t and %q", name, got, reason, failure, text)
	}
	if got.Failure && got.Details == "" {
		t.Errorf("%s: there is no next step", name)
	}
}

func TestChecks(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name    string
		facts   NotGreen
		reason  Reason
		failure bool
		text    string
	}{
		{"early", NotGreen{Tagged: true}, ReasonChecks, false, "waits for the checks of merge"},
		{"revoked", NotGreen{Revoked: true, Failed: []string{"unit"}}, ReasonChecksFailed, true, "merge was revoked"},
		{"failed", NotGreen{Failed: []string{"lint", "unit"}}, ReasonChecksFailed, true, "lint, unit failed"},
		{"never started", NotGreen{Tagged: true, Late: &green.Waits{Missing: []string{"unit"}}}, ReasonChecksMissing, true, "tip is not green: unit did not start"},
		{"needs a running job", NotGreen{Tagged: true, Late: &green.Waits{Missing: []string{"unit"}, Running: []string{"build"}}}, ReasonChecks, false, "waits for the checks of"},
		{"the tip failed", NotGreen{Tagged: true, Late: &green.Waits{Failed: []string{"unit"}}}, ReasonChecksFailed, true, "tip is not green: unit failed"},
		{"passed just now", NotGreen{Tagged: true, Late: &green.Waits{}}, ReasonChecks, false, "waits for the checks of"},
		{"nobody tags", NotGreen{Late: &green.Waits{}}, ReasonChecksMissing, true, "run chant ci tick"},
	} {
		c.facts.Commit, c.facts.Tip = "merge", "tip"
		expect(t, c.name, c.facts.Wait(), c.reason, c.failure, c.text)
	}
}

func TestRequiredChecksAreNamed(t *testing.T) {
	t.Parallel()
	g := project.Green{Require: []string{"test"}, Phases: map[string]project.Phase{"test": {Runs: []string{"unit"}}, "docs": {Runs: []string{"spelling"}}}}
	if got := (NotGreen{Green: g}).Wait().Details; !strings.Contains(got, "`unit`.") {
		t.Errorf("got %q", got)
	}
}

func TestAGreenMergeNeverWaitsToGoGreen(t *testing.T) {
	t.Parallel()
	expect(t, "no target", Target{Refused: "env is not declared"}.Wait(), ReasonDeclaration, true, "env is not declared")
	expect(t, "older target", Target{Commit: "old", Merge: "merge"}.Wait(), ReasonChecks, false, "waits for the checks of merge")
	expect(t, "red again", Target{Includes: true, NotGreen: "its checks do not pass now"}.Wait(), ReasonChecksFailed, true, "do not pass now")
	expect(t, "held rule", Target{Includes: true, NotOnMerge: "applyOnMerge takes effect later"}.Wait(), ReasonDeclaration, false, "takes effect")
	expect(t, "in CI", Target{Includes: true, ByJob: true}.Wait(), ReasonInJob, false, "a CI job applies it")
	expect(t, "no reason", Target{Includes: true}.Wait(), ReasonUnknown, true, "does not know")
}

func TestTrouble(t *testing.T) {
	t.Parallel()
	expect(t, "lease", Trouble{Kind: "apply", Holder: "laptop"}.Wait(), ReasonLease, false, "on laptop")
	expect(t, "error", Trouble{Kind: "record", Ref: "job-7", Cause: "internal error"}.Wait(), ReasonJobFailing, true, "record job keeps failing: internal error, ref job-7")
}

func TestDisplaced(t *testing.T) {
	t.Parallel()
	applied := func(commit string) rootstate.Env { return rootstate.Env{Applied: &record.Apply{Commit: commit}} }
	restarted := rootstate.Env{}
	restarted.Restart(record.Rewrite{Commit: "tip", Base: "merge"}, nil)
	for _, c := range []struct {
		name, line     string
		env            rootstate.Env
		recorded       bool
		text           string
		failure, ended bool
	}{
		{"in the range", "tip merge old", applied("old"), true, "", false, false},
		{"before chant", "tip merge old", applied("tip"), false, "", false, false},
		{"a deployed commit is gone", "old older", applied("gone"), true, "the next merge plans every root", true, false},
		{"reset before it applied", "old older", applied("old"), false, "not applied: main was rewritten or reset", true, true},
		{"replaced, and not applied", "tip old", applied("old"), true, "what remains of this change applies with tip", false, false},
		{"replaced, and applied", "tip old", applied("tip"), true, "superseded: main was rewritten", false, true},
		{"applied below a newer tip", "newer tip old", applied("tip"), true, "see the apply of tip", false, true},
		{"below a rewrite", "tip merge old", restarted, true, "what remains of this change applies with tip", false, false},
		{"below an applied rewrite", "tip merge old", applied("tip"), true, "superseded: a later commit", false, true},
	} {
		line := strings.Fields(c.line)
		place := HistoryPlace{Branch: "main", Merge: "merge", Line: line, Env: c.env, Recorded: c.recorded, Contained: slices.Contains(line, "merge")}
		place.AppliedSince = c.env.IsApplied("tip")
		got, ended := place.Displaced()
		if !strings.Contains(got.Description, c.text) || (got.Description == "") != (c.text == "") || got.Failure != c.failure || ended != c.ended {
			t.Errorf("%s: got %+v, ended %t", c.name, got, ended)
		}
	}
}
