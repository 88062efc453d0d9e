package planning

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/chant-bot/chant/engine/graph"
)

// warnAboutOrders names each component whose order a dependency overrides.
func (s *scope) warnAboutOrders() {
	orders := graph.Orders(slices.Collect(maps.Values(s.components)))
	for name, order := range orders {
		c := s.components[name]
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

// destroyLast puts removed roots after the selected components, in reverse order. A removal that one of those
// has to follow takes that component's order instead. Where nothing has an order, it changes nothing.
func (s *scope) destroyLast(selected []string) {
	const afterAll = math.MaxInt32 / 2
	removals := s.sortedRemovals()
	if !slices.ContainsFunc(removals, func(r *removal) bool { return r.order != 0 }) &&
		!slices.ContainsFunc(selected, func(name string) bool { return s.components[name].Order != 0 }) {
		return
	}
	removed := map[string]bool{}
	for _, r := range removals {
		removed[r.component] = true
		s.components[r.component].Order = afterAll - r.order
	}
	for queue := slices.Clone(selected); len(queue) > 0; queue = queue[1:] {
		c := s.components[queue[0]]
		for _, name := range c.DependsOn {
			if removed[name] && s.components[name].Order > c.Order {
				s.components[name].Order = c.Order
				queue = append(queue, name)
			}
		}
	}
}
