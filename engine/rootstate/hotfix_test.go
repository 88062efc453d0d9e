package rootstate

import (
	"testing"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
)

func TestAHotfixExemptsOnlyWhatItShowed(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(a *Apply, hotfix *cover.Merge)
		exempt bool
	}{
		"after an unrelated merge": {func(*Apply, *cover.Merge) {}, true},
		"a later merge in the root": {func(a *Apply, _ *cover.Merge) {
			a.Plans["app"] = Plan{Source: "later"}
			a.Merges = []record.Merge{{Commit: "third", Status: "planned", Changed: []string{"app"}}}
		}, false},
		"planned for the first time": {func(a *Apply, _ *cover.Merge) { a.Plans["app"] = Plan{Source: "complete"} }, true},
		"a later merge that waits": {func(a *Apply, _ *cover.Merge) {
			a.Histories["app"] = History{Awaits: []string{"third", "first"}}
		}, false},
		"a later merge in an upstream": {func(a *Apply, _ *cover.Merge) {
			a.Histories["app"] = History{Reads: []string{"third"}}
		}, false},
		"once applied":     {func(a *Apply, _ *cover.Merge) { a.Ahead = map[string]string{"app": "second"} }, false},
		"revoked":          {func(_ *Apply, hotfix *cover.Merge) { hotfix.Revoked = true }, false},
		"without an owner": {func(_ *Apply, hotfix *cover.Merge) { hotfix.Lacks = map[string]string{"app": "an owner"} }, false},
	} {
		a := Apply{
			Range: Range{Commits: []string{"third", "second", "first"}},
			Plans: map[string]Plan{"app": {Source: "fixed"}}, Histories: map[string]History{"app": {Awaits: []string{"first"}}},
		}
		hotfix := &cover.Merge{AtGate: true, Commit: "second", Gate: "hotfix", Side: cover.Side{Sources: map[string]string{"app": "fixed"}}}
		c.change(&a, hotfix)
		if exempt := len(a.Hotfix("hotfix", []*cover.Merge{hotfix}, []string{"app"})) > 0; exempt != c.exempt {
			t.Errorf("%s: exempt is %t", name, exempt)
		}
	}
}
