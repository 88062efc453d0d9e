package statecheck

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// denyLostState also stops a plan without changes, which would otherwise pass without a gate.
func (c *checker) denyLostState(m *Root) error {
	c.planner.Deny(m.Name, terraform.LostStateRule, lostState)
	if !m.Plan.NoChanges {
		return nil
	}
	return c.planner.RequireApproval(m.Name, terraform.LostStateRule)
}

// refuseLeftReaders fails the move of a state whose old place other roots still read. They would miss each later change.
func refuseLeftReaders(s *scoping.Scope, root string, old tfscan.Location) error {
	if !old.Resolved() || old == s.Roots[root].State {
		return nil
	}
	readsOnlyOld := func(read *tfscan.RemoteState) bool {
		return slices.Contains(read.Locations, old) && !slices.Contains(read.Locations, s.Roots[root].State)
	}
	var readers []string
	for _, name := range slices.Sorted(maps.Keys(s.Roots)) {
		if s.Roots[name].State == old { // it has taken the old state over
			return nil
		}
		if slices.ContainsFunc(s.Roots[name].RemoteStates, readsOnlyOld) {
			readers = append(readers, name)
		}
	}
	if len(readers) == 0 {
		return nil
	}
	return failure.Refusef("the state of root %s changes location, but the old one is still read by %s; change those reads too", root, strings.Join(readers, ", "))
}

// lostState has no numbers, so that its waiver on a pull request also holds after the merge.
const lostState = "its resources are in another state than the one that it has now, so they would be left behind or created again; migrate the state, or restore its location"

// mayHaveMoved catches a change of a setting that a scan does not know or cannot evaluate.
func (c *checker) mayHaveMoved(root string) bool {
	stored := c.found[root].Stored
	return stored != nil && stored.Empty && !c.scope.Roots[root].State.Exact()
}

// checkMove reads the state that a root had before the change.
func (c *checker) checkMove(ctx context.Context, m *Root, before *scanning.Scan) error {
	root := m.Name
	if err := refuseLeftReaders(c.scope, root, before.Roots[root].State); err != nil {
		return err
	}
	old, err := c.scope.At(ctx, before)
	if err != nil {
		return err
	}
	then, err := c.planner.InspectAt(ctx, old, root)
	if err != nil {
		return err
	}
	now := c.stateOf(ctx, root)
	if c.withoutObjects[root] && then.State != now.State {
		now = c.planner.Inspect(ctx, root)
	}
	switch {
	case then.State != "" && then.State == now.State, before.Roots[root].State.InCheckout():
	case then.Stored == nil:
		if before.StateOf(root) != c.scope.StateOf(root) {
			c.notices = append(c.notices, fmt.Sprintf("the state of root %s changes location, and the old state could not be read; any resources in it are left behind", root))
		}
	case then.Stored.Resources == 0:
	case now.Stored != nil && now.Stored.Resources == then.Stored.Resources && slices.Equal(slices.Sorted(maps.Keys(now.Stored.Objects)), slices.Sorted(maps.Keys(then.Stored.Objects))):
		c.notices = append(c.notices, fmt.Sprintf("the state of root %s changes location; the new state has the same %s as the old one", root, Resources(then.Stored.Resources)))
	default:
		c.notices = append(c.notices, fmt.Sprintf("the state of root %s changes location from %s to %s, and the old state with %s is left behind",
			root, before.Roots[root].ShownState(), c.scope.Roots[root].ShownState(), Resources(then.Stored.Resources)))
		if now.Stored != nil && now.Stored.Lacks(then.Stored) {
			return c.denyLostState(m)
		}
	}
	return nil
}
