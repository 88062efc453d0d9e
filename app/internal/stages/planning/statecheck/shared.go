package statecheck

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/chant-bot/chant/app/internal/repository"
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

// SharedStateError returns the error for two members that have the same state.
func SharedStateError(one, other string) error {
	return repository.Refusef("%s and %s share one state, so each would destroy the other's resources; give each root its own state", one, other)
}

// checkShared refuses a new or moved root that has the state of another root, even if that one is not planned.
func (c *checker) checkShared(ctx context.Context, root string) error {
	now := c.scope
	own := c.found[root]
	for _, other := range slices.Sorted(maps.Keys(now.Claims)) {
		if other == root || now.Roots[other] == nil || now.Components[now.Claims[other]].Disabled || !now.Roots[other].State.MayBe(now.Roots[root].State) {
			continue
		}
		location := now.Roots[root].State
		equal := location.Resolved() && location == now.Roots[other].State
		if equal && location.Exact() && !location.InCheckout() {
			return SharedStateError(other, root)
		}
		if own.Stored == nil || own.State == "" {
			continue
		}
		// Only terraform init can resolve a location from environment variables. It is slow, so run it for the other
		// root only if the files give equal locations, or if this root's state already has resources.
		suspect := equal || !own.Stored.Empty
		if suspect && c.stateOf(ctx, other).State == own.State {
			return SharedStateError(other, root)
		}
	}
	return nil
}

// checkAlreadyShared refuses a root that has shared its state with another since before the change. It compares the locations
// that terraform init reports, which include settings that a scan ignores, such as the endpoint.
func (c *checker) checkAlreadyShared(ctx context.Context, root string) error {
	own := c.found[root].State
	for _, other := range c.scope.SameStateAs(root) {
		theirs := c.stateOf(ctx, other).State
		shared := own == theirs
		if own == "" || theirs == "" { // init could not tell, so the files decide
			shared = c.scope.Roots[root].State.Exact()
		}
		if shared {
			return SharedStateError(other, root)
		}
	}
	return nil
}
