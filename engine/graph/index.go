package graph

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// index is the graph with components as numbers, in name order.
type index struct {
	components []*project.Component
	byName     map[string]int
	deps       [][]int // deps[i]: the components that i depends on
	readers    [][]int // readers[i]: the components that depend on i
}

func newIndex(components []*project.Component) *index {
	g := &index{components: slices.Clone(components), byName: make(map[string]int, len(components))}
	slices.SortStableFunc(g.components, func(a, b *project.Component) int { return strings.Compare(a.Name, b.Name) })
	for i, c := range g.components {
		g.byName[c.Name] = i
	}
	g.deps = make([][]int, len(g.components))
	g.readers = make([][]int, len(g.components))
	for i, c := range g.components {
		for _, dep := range c.Dependencies() {
			if j, ok := g.byName[dep]; ok {
				g.deps[i] = append(g.deps[i], j)
				g.readers[j] = append(g.readers[j], i)
			}
		}
	}
	return g
}

func (g *index) ids(names []string, what string) (map[int]bool, error) {
	ids := make(map[int]bool, len(names))
	for _, name := range names {
		i, ok := g.byName[name]
		if !ok {
			return nil, fmt.Errorf("%s %q is not declared in this project; declared: %s", what, name, g.declared())
		}
		ids[i] = true
	}
	return ids, nil
}

// declared lists the first few components, for a message.
func (g *index) declared() string {
	const shown = 20
	names := slices.Sorted(maps.Keys(g.byName))
	if rest := len(names) - shown; rest > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), rest)
	}
	return strings.Join(names, ", ")
}

// changed marks the enabled components that a change touches, and returns the changed roots that no component deploys,
// sorted. The root of a disabled component is in neither result.
func (g *index) changed(ch Changes) (marked []bool, unclaimed []string, err error) {
	own, err := g.ids(ch.Components, "changed component")
	if err != nil {
		return nil, nil, err
	}
	roots := make(map[string]bool, len(ch.Roots)) // root -> claimed
	for _, r := range ch.Roots {
		roots[r] = false
	}
	marked = make([]bool, len(g.components))
	for i, c := range g.components {
		touched := own[i]
		for _, u := range c.Units() {
			if u.Kind != project.UnitRoot {
				continue
			}
			if _, ok := roots[u.Name]; ok {
				roots[u.Name] = true
				touched = true
			}
		}
		marked[i] = touched && !c.Disabled
	}
	unclaimed = []string{}
	for r, claimed := range roots {
		if !claimed {
			unclaimed = append(unclaimed, r)
		}
	}
	slices.Sort(unclaimed)
	return marked, unclaimed, nil
}

// closure marks the given components and everything that depends on them.
func (g *index) closure(start []bool) []bool {
	reached := slices.Clone(start)
	var queue []int
	for i, in := range start {
		if in {
			queue = append(queue, i)
		}
	}
	for len(queue) > 0 {
		i := queue[len(queue)-1]
		queue = queue[:len(queue)-1]
		for _, r := range g.readers[i] {
			if !reached[r] {
				reached[r] = true
				queue = append(queue, r)
			}
		}
	}
	return reached
}

// canGoFirst refuses a canary that would run before, or at the same time as, a selected component that it depends on.
func (g *index) canGoFirst(selected []bool, canary map[int]bool) error {
	orders := Orders(g.components)
	for _, i := range slices.Sorted(maps.Keys(canary)) {
		name := g.components[i].Name
		for j, other := range g.components {
			if selected[i] && selected[j] && orders[other.Name] < orders[name] {
				return fmt.Errorf("canary component %q has a higher order than %q, which is selected too; choose a canary of the lowest order", name, other.Name)
			}
		}
		for _, dep := range g.deps[i] {
			if selected[i] && selected[dep] {
				return fmt.Errorf("canary component %q depends on %q, which is selected too; name %q alone as canary",
					g.components[i].Name, g.components[dep].Name, g.components[dep].Name)
			}
		}
	}
	return nil
}

// waves divides the selected components into waves: each wave holds those whose selected dependencies are all in earlier
// waves. Canary components form the first wave, and dependencies on them count as met. Components with different values of
// the order setting never share a wave.
func (g *index) waves(selected []bool, canary map[int]bool) [][]string {
	orders := Orders(g.components)
	sameOrder := func(i, j int) bool { return orders[g.components[i].Name] == orders[g.components[j].Name] }
	waves := [][]string{}
	waiting := make([]int, len(g.components))
	var wave, first []int
	for i := range g.components {
		if !selected[i] {
			continue
		}
		if canary[i] {
			first = append(first, i)
			continue
		}
		for _, dep := range g.deps[i] {
			if selected[dep] && !canary[dep] && sameOrder(i, dep) {
				waiting[i]++
			}
		}
		if waiting[i] == 0 {
			wave = append(wave, i)
		}
	}
	if len(first) > 0 {
		waves = append(waves, g.names(first))
	}
	for len(wave) > 0 {
		waves = append(waves, g.names(wave))
		var next []int
		for _, i := range wave {
			for _, r := range g.readers[i] {
				if !selected[r] || canary[r] || !sameOrder(i, r) {
					continue
				}
				if waiting[r]--; waiting[r] == 0 {
					next = append(next, r)
				}
			}
		}
		slices.Sort(next)
		wave = next
	}
	return orders.Split(waves)
}

func (g *index) names(ids []int) []string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = g.components[id].Name
	}
	return names
}
