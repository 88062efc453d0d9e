package compose

import "slices"

// refine splits the clusters that lie on a cycle when each cluster is taken as one node: a dependency path leaves the
// cluster and returns to it. Such a path stays within one strongly connected part, so each part is handled separately.
// It reports whether it found any. connect then forms clusters of components with equal levels.
//
// A component's level counts how often a path to it enters a cluster from outside. It never falls along a dependency,
// and rises on entering a cluster. So clusters that each have one level cannot form a cycle, and each call splits at
// least one.
func (g *grouping) refine() bool {
	part := g.parts()
	found := false
	for i := range g.components {
		if part[i] == alone {
			continue
		}
		found = true
		for _, dep := range g.deps[i] {
			if part[dep] != part[i] {
				continue
			}
			level, through := g.level[dep], g.between[dep]
			if g.entered(dep, i) {
				level, through = level+1, dep
			}
			if level > g.level[i] {
				g.level[i], g.between[i] = level, through
			}
		}
	}
	if found {
		g.delay(part)
	}
	return found
}

// entered reports whether the edge from dep to i enters a cluster from outside.
func (g *grouping) entered(dep, i int) bool {
	return g.cluster[i] != alone && g.cluster[dep] != g.cluster[i]
}

// delay raises the level of a component that reads nothing from its cluster at its own level, and is read only at
// higher ones. It is then grouped with its readers instead of planned alone.
func (g *grouping) delay(part []int) {
	for i := len(g.components) - 1; i >= 0; i-- {
		beside := func(j int) bool { return g.cluster[j] == g.cluster[i] && g.level[j] == g.level[i] }
		if part[i] == alone || g.cluster[i] == alone || slices.ContainsFunc(g.reads[i], beside) {
			continue
		}
		highest := alone
		for _, f := range g.followers[i] {
			if part[f] != part[i] {
				continue
			}
			level := g.level[f]
			if g.entered(i, f) {
				level--
			}
			if highest == alone || level < highest {
				highest = level
			}
		}
		g.level[i] = max(g.level[i], highest)
	}
}

// parts returns, for each component, the number of its strongly connected part when each cluster is taken as one node. The
// number is the constant alone if that part is a single node.
func (g *grouping) parts() []int {
	t := tarjan{g: g, members: make([][]int, len(g.components)), index: make([]int, len(g.components)), low: make([]int, len(g.components)), part: make([]int, len(g.components))}
	for i := range g.components {
		t.part[i] = alone
		t.members[g.one(i)] = append(t.members[g.one(i)], i)
	}
	for i := range g.components {
		if t.index[g.one(i)] == 0 {
			t.visit(g.one(i))
		}
	}
	return t.part
}

// one returns the node of a component when each cluster is taken as one node.
func (g *grouping) one(i int) int {
	if g.cluster[i] != alone {
		return g.cluster[i]
	}
	return i
}

// tarjan is the state of Tarjan's algorithm for strongly connected components.
type tarjan struct {
	g       *grouping
	members [][]int
	visited int
	index   []int // order of the visit, 0 before it
	low     []int // lowest index on the stack that is reached
	stack   []int
	part    []int
}

const finished = -1 // index of what is off the stack

func (t *tarjan) visit(one int) {
	t.visited++
	t.index[one], t.low[one] = t.visited, t.visited
	t.stack = append(t.stack, one)
	for _, i := range t.members[one] {
		for _, dep := range t.g.deps[i] {
			switch next := t.g.one(dep); t.index[next] {
			case 0:
				t.visit(next)
				t.low[one] = min(t.low[one], t.low[next])
			case finished:
			default:
				t.low[one] = min(t.low[one], t.index[next])
			}
		}
	}
	if t.low[one] != t.index[one] {
		return
	}
	from := len(t.stack) - 1
	for t.stack[from] != one {
		from--
	}
	for _, each := range t.stack[from:] {
		t.index[each] = finished
		if from < len(t.stack)-1 {
			for _, i := range t.members[each] {
				t.part[i] = one
			}
		}
	}
	t.stack = t.stack[:from]
}
