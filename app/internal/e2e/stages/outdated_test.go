//go:build e2e || soak

package stages_test

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine/rootstate"
)

func TestAPartialApplyOutdatesAPlanAfterALaterAttempt(t *testing.T) {
	t.Parallel()
	e := newEstateByRoot(t, "", "b", "c")
	planned := e.Now()
	e.mergeApproved(1, rootB, "= 1", "= 2")
	e.mergeUnapproved(2, rootC, "= 1", "= 2")
	e.ends(3, "11121")
	e.mergeApproved(3, estateTF, "x = 1", "x = 2")
	e.ends(3, "21121")

	snap, err := e.client().Ledger.Snapshot(t.Context())
	e.check(err)
	for root, want := range map[string]bool{"b": true, "c": false} {
		got, err := recording.AppliedSince(snap, "", rootstate.PlanBasis{Env: "prod", Members: []string{root}, Started: planned}, e.Now())
		if err != nil || got != want {
			t.Errorf("a plan of %s is outdated: %v, want %v; error: %v", root, got, want, err)
		}
	}
}
