package graph

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/project"
)

// Order has each component's order setting, a number, by name. In a run, a component waits for all components with a lower
// number.
type Order map[string]int

// Orders returns each enabled component's order setting, raised to the highest among its dependencies, so that it never
// contradicts a dependency. The result is nil if no component has that setting.
func Orders(components []*project.Component) Order {
	if !slices.ContainsFunc(components, func(c *project.Component) bool { return c.Order != 0 && !c.Disabled }) {
		return nil
	}
	g := newIndex(components)
	orders := make(Order, len(components))
	highestFirst := slices.SortedFunc(slices.Values(components), func(a, b *project.Component) int { return cmp.Compare(b.Order, a.Order) })
	for _, start := range highestFirst {
		for queue := []int{g.byName[start.Name]}; len(queue) > 0; queue = queue[1:] {
			c := g.components[queue[0]]
			if _, done := orders[c.Name]; !done && !c.Disabled {
				orders[c.Name] = start.Order
				queue = append(queue, g.readers[queue[0]]...)
			}
		}
	}
	return orders
}

// Split divides each wave by the order setting of its components, so that a wave has only one value. Waves with lower
// values come first.
func (o Order) Split(waves [][]string) [][]string {
	if len(o) == 0 {
		return waves
	}
	split := [][]string{}
	for _, wave := range waves {
		parts := map[int][]string{}
		for _, name := range wave {
			parts[o[name]] = append(parts[o[name]], name)
		}
		split = slices.AppendSeq(split, maps.Values(parts))
	}
	slices.SortStableFunc(split, func(a, b []string) int { return cmp.Compare(o[a[0]], o[b[0]]) })
	return split
}
