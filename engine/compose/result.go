package compose

import "slices"

// waves divides the selection into waves, with each cluster in one, and the canaries first.
func (g *grouping) waves() [][]string {
	waiting := make([]int, len(g.components)) // by node, the dependencies outside its cluster
	members := make([][]int, len(g.components))
	canary := make([]bool, len(g.components))
	for i, c := range g.components {
		canary[i] = slices.Contains(g.in.Canary, c.Name)
		members[g.one(i)] = append(members[g.one(i)], i)
		for _, dep := range g.deps[i] {
			if g.one(dep) != g.one(i) && !canary[dep] {
				waiting[g.one(i)]++
			}
		}
	}
	var first, ready []int
	for i := range g.components {
		switch {
		case canary[i]:
			first = append(first, i)
		case g.one(i) == i && waiting[i] == 0:
			ready = append(ready, i)
		}
	}
	waves := [][]string{}
	add := func(wave []int) {
		names := g.names(wave)
		slices.Sort(names)
		waves = append(waves, names)
	}
	if len(first) > 0 {
		add(first)
	}
	for len(ready) > 0 {
		var wave, next []int
		for _, one := range ready {
			wave = append(wave, members[one]...)
			next = append(next, g.released(members[one], waiting)...)
		}
		add(wave)
		ready = next
	}
	return g.orders.Split(waves)
}

// released returns the components that have nothing left to wait for once members have run.
func (g *grouping) released(members, waiting []int) []int {
	var out []int
	one := g.one(members[0])
	for _, i := range members {
		for _, f := range g.followers[i] {
			if g.one(f) == one {
				continue
			}
			if waiting[g.one(f)]--; waiting[g.one(f)] == 0 {
				out = append(out, g.one(f))
			}
		}
	}
	return out
}

// ways says how each step is planned.
func (g *grouping) ways() map[string][]Way {
	ways := make(map[string][]Way, len(g.components))
	for i, c := range g.components {
		of := make([]Way, len(g.stepKinds[i]))
		for k := range of {
			of[k] = Plain
			if g.cluster[i] != alone {
				of[k] = Grouped
			}
		}
		for _, read := range g.unknown[i] {
			if of[read.step] != Grouped {
				of[read.step] = g.withoutValue(g.stepKinds[i][read.step])
			}
		}
		ways[c.Name] = of
	}
	return ways
}

// withoutValue says how a step outside a group is planned if it reads an unknown value.
func (g *grouping) withoutValue(kind string) Way {
	if g.in.Kinds[kind].Previews {
		return Preview
	}
	return Hole
}
