package statecheck

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// denyLostState objects to a plan that switches a root to a new state while its resources are in the old one. Even an
// empty plan then needs an approval.
func (c *checker) denyLostState(checked *Root) error {
	c.planner.Deny(checked.Name, terraform.LostStateRule, lostState)
	if !checked.Plan.NoChanges {
		return nil
	}
	return c.planner.RequireApproval(checked.Name, terraform.LostStateRule)
}

// refuseReadsOfOldLocation refuses to move a state while other roots still read its old location. They would miss every later
// change.
func refuseReadsOfOldLocation(s *scoping.Scope, root string, old tfscan.Location) error {
	if !old.Resolved() || old == s.Roots[root].State {
		return nil
	}
	readsOnlyOld := func(read *tfscan.RemoteState) bool {
		return slices.Contains(read.Locations, old) && !slices.Contains(read.Locations, s.Roots[root].State)
	}
	var readers []string
	for _, name := range slices.Sorted(maps.Keys(s.Roots)) {
		if s.Roots[name].State == old { // another root now has the old state
			return nil
		}
		if slices.ContainsFunc(s.Roots[name].RemoteStates, readsOnlyOld) {
			readers = append(readers, name)
		}
	}
	if len(readers) == 0 {
		return nil
	}
	return repository.Refusef("the state of root %s changes location, but the old one is still read by %s; change those reads too", root, strings.Join(readers, ", "))
}

// lostState is the message of denyLostState. It has no resource counts, because a waiver is tied to the text and must
// still match after the merge.
const lostState = "its resources are in another state than the one that it has now, so they would be left behind or created again; migrate the state, or restore its location"

// mayHaveMoved reports whether a root's state is empty and its files do not fully determine its location. A setting
// that the scan cannot evaluate may then have moved it.
func (c *checker) mayHaveMoved(root string) bool {
	stored := c.found[root].Stored
	return stored != nil && stored.Empty && !c.scope.Roots[root].State.Exact()
}

// checkMove compares a root's state with the one that it had before the change, and reports any resources that are left
// behind.
func (c *checker) checkMove(ctx context.Context, checked *Root, before *scanning.Scan) error {
	root := checked.Name
	if err := refuseReadsOfOldLocation(c.scope, root, before.Roots[root].State); err != nil {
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
			return c.denyLostState(checked)
		}
	}
	return nil
}

// mayHaveNewState reports whether a root is new, or may use another state than at an earlier commit.
func (c *checker) mayHaveNewState(root string, before *scanning.Scan) bool {
	return before.Roots[root] == nil || before.StateOf(root) != c.scope.StateOf(root) || c.mayHaveMoved(root)
}
