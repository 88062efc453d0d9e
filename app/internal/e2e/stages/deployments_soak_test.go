//go:build soak

package stages_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/deploying"
)

func TestAMergeIsRevokedDuringADeployment(t *testing.T) {
	t.Parallel()
	fanOutOfBoth := func(c *cell) *guards.GateAnswer {
		d := c.openDeployment("")
		selection, err := d.SelectChanged(c.t.Context(), c.git("rev-parse", c.tip+"~2"))
		c.check(err)
		return waitsAt(c.rollOutOf(d, selection, deploying.RolloutInput{Gate: "ship"}))
	}
	for name, command := range map[string]func(*cell) *guards.GateAnswer{"release": releaseAt("ship", ""), "fan-out": fanOutOfBoth} {
		c := gateRow{approved: true, component: cAfterB}.prepare(t)
		c.edit(2, rootB, "= 2", "= 3")
		c.alicesMerge()
		c.check(c.approveFrom(c.client(), "bob", command(c))) // bob wrote #1, which alice approved
		c.Drivers = queuedPlanner{c.planner, func() { c.revoke("pr-1") }}
		command(c)
		if state := c.planner.state; state["b"] != "3" || state["c"] != "1" {
			t.Errorf("%s: got %v, want only b applied", name, state)
		}
	}

	c := gateRow{approved: true, component: cAfterB}.prepare(t)
	release := releaseAt("ship", "")
	c.opensWith(release, "2", "alice")
	dismiss := c.mergeReviewed(3)
	c.edit(2, rootB, "= 5", "= 3")
	c.alicesMerge()
	c.check(c.approveFrom(c.client(), "bob", release(c)))
	c.Drivers = queuedPlanner{c.planner, dismiss}
	release(c)
	if state := c.planner.state; state["b"] != "3" || state["c"] != "2" {
		t.Errorf("after a dismissal: got %v, want only b applied", state)
	}
}

func TestAFanOutNamesUnreviewedCodeBeforeAnyApproval(t *testing.T) {
	t.Parallel()
	c := gateRow{approved: true}.prepare(t)
	c.mergeUnapproved(2, estateTF, "runs reviewed", "runs other")
	c.applyAt(c.tip)
	c.mergeUnapproved(3, estateTF, "x = 1", "x = 2")
	fanOut(deploying.RolloutInput{Gate: "ship"})(c)
	c.contains(strings.Join(c.said, "\n"), "warning: #2 changed app with nothing to apply, and has no valid approval")
}

func TestFinishedWavesKeepTheirRows(t *testing.T) {
	t.Parallel()
	for _, stored := range []bool{false, true} {
		c := gateRow{env: `"waveGate": "ship", `, component: cAfterB, approved: true}.prepare(t)
		c.changeCWithB()
		first := c.applyAt(c.tip)
		if stored {
			c.earlier = first
		}
		c.check(c.approveFrom(c.client(), "carol", waitsAt(c.outcome(first, nil))))
		got := ""
		for _, w := range slices.Concat(first.Report.Waves, c.applyAt(c.tip).Report.Waves) {
			got += fmt.Sprintln(w.Gate, w.Status, w.Via, w.ApprovedBy)
		}
		const one = "pr-apply applied merges [github:alice]\n"
		c.contains(got, one+"ship-wave-2 waiting  []\n"+one+"ship-wave-2 applied gate [github:carol]\n")
	}
}
