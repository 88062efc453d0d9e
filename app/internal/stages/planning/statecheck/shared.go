package statecheck

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/util/failure"
)

// Owners maps state locations to members. The zero value is empty.
type Owners struct {
	mu sync.Mutex
	by map[string]string
}

// Claim records a member's state location, if known, and returns another member that has it, or "".
func (s *Owners) Claim(member, place string) (other string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch by := s.by[place]; {
	case place == "", by == member:
		return ""
	case by != "":
		return by
	}
	if s.by == nil {
		s.by = map[string]string{}
	}
	s.by[place] = member
	return ""
}

func SharedState(one, other string) error {
	return failure.Refusef("%s and %s share one state, so each would destroy the other's resources; give each root its own state", one, other)
}

// checkShared refuses a root that gets the state of another, which need not be in the plan.
func (c *checker) checkShared(ctx context.Context, root string) error {
	now, own := c.scope, c.found[root]
	for _, other := range slices.Sorted(maps.Keys(now.Claims)) {
		if other == root || now.Roots[other] == nil || now.Components[now.Claims[other]].Disabled || !now.Roots[other].State.MayBe(now.Roots[root].State) {
			continue
		}
		// Only init knows a location that comes from the environment. It is asked if there is a sign of a match.
		location := now.Roots[root].State
		equal := location.Resolved() && location == now.Roots[other].State
		if equal && location.Exact() && !location.InCheckout() || own.Stored != nil && own.State != "" && (equal || !own.Stored.Empty) && c.stateOf(ctx, other).State == own.State {
			return SharedState(other, root)
		}
	}
	return nil
}

// checkTwins refuses a root that has shared its state since before the change. It asks init, which also knows
// the settings that a scan leaves out, such as an endpoint.
func (c *checker) checkTwins(ctx context.Context, root string) error {
	own := c.found[root].State
	for _, other := range c.scope.SameStateAs(root) {
		theirs := c.stateOf(ctx, other).State
		if own != "" && own == theirs || (own == "" || theirs == "") && c.scope.Roots[root].State.Exact() {
			return SharedState(other, root)
		}
	}
	return nil
}
