package scoping

import (
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/graph"
)

// warnAboutOrders warns about each component that applies later than its "order" says, because of a dependency.
func (s *Scope) warnAboutOrders() {
	orders := graph.Orders(slices.Collect(maps.Values(s.Components)))
	for name, order := range orders {
		c := s.Components[name]
		if order == c.Order {
			continue
		}
		for _, upstream := range c.Dependencies() {
			if its, enabled := orders[upstream]; enabled && its == order {
				s.warn(name, fmt.Sprintf(`%s has order %d but depends on %s, so it applies after that, with order %d; correct "order" or remove the dependency`, name, c.Order, upstream, order))
				break
			}
		}
	}
}
