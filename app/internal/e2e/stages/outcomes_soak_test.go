//go:build soak

package stages_test

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/auditing"
	"github.com/chant-bot/chant/engine/project"
)

func TestTheLedgerHasEachOutcomeOfAFailedApply(t *testing.T) {
	t.Parallel()
	e := newEstate(t)
	e.Drivers = halfPlanner{e.planner}
	e.edit(1, estateTF, "x = 1", "x = 2")
	e.edit(1, estateTF, "y = 1", "y = 2")
	e.approved(1, "z = 1", "z = 2")
	e.merge(1)
	e.apply("211")

	e.Drivers = e.planner
	e.approved(2, "x = 2", "x = 3")
	e.merge(2)
	e.apply("322")

	history, err := auditing.Changes(t.Context(), e.client(), &project.Declaration{}, auditing.Filter{})
	e.check(err)
	got := ""
	for _, c := range history.Changes {
		got += fmt.Sprintf("%s %s %v; ", c.Address, c.Outcome, c.Pulls)
	}
	if want := "a.z applied [1]; a.y applied [1]; a.x applied [2]; a.y failed [1]; a.x applied [1]; "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
