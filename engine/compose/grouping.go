package compose

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// alone is the cluster number of a component that is in no cluster.
const alone = -1

// grouping is the working state for dividing the selected components into groups. They are numbered in run order, so a
// component's dependencies have lower numbers.
type grouping struct {
	in         Input
	components []*project.Component
	number     map[string]int
	orders     graph.Order
	deps       [][]int // dependencies with the same order setting
	followers  [][]int
	reads      [][]int // the components whose outputs each one reads
	readers    [][]int
	// stepKinds caches the kinds of each component's steps, which every pass needs.
	stepKinds [][]string
	unknown   [][]unknownRead

	kind []string // the step kind it can group by, "" for none
	// cluster has, for each component, the lowest number among those that it is grouped with.
	cluster []int
	level   []int // used only during one call of refine
	// between has, for each component, the component outside its cluster that caused the cluster to split, or the value
	// alone.
	between []int
	// missing has the unknown output that keeps a component out of a group.
	missing map[int]report.UnknownInput
}

// unknownRead is a step's read of an output that has no value.
type unknownRead struct {
	step  int
	input report.UnknownInput
}

func newGrouping(in Input) (*grouping, error) {
	order := in.Selection.Order()
	g := &grouping{
		in: in, orders: graph.Orders(in.Components), number: make(map[string]int, len(order)), components: make([]*project.Component, len(order)),
		deps: make([][]int, len(order)), followers: make([][]int, len(order)),
		reads: make([][]int, len(order)), readers: make([][]int, len(order)),
		stepKinds: make([][]string, len(order)), unknown: make([][]unknownRead, len(order)),
		kind: make([]string, len(order)), cluster: make([]int, len(order)),
		level: make([]int, len(order)), between: make([]int, len(order)), missing: map[int]report.UnknownInput{},
	}
	for i, name := range order {
		g.number[name] = i
	}
	for _, c := range in.Components {
		if i, selected := g.number[c.Name]; selected {
			g.components[i] = c
		}
	}
	for i, c := range g.components {
		if c == nil {
			return nil, fmt.Errorf("composing a run: component %q is selected but not declared", order[i])
		}
		g.between[i], g.cluster[i] = alone, alone
		if err := g.link(i, c); err != nil {
			return nil, err
		}
		for _, step := range c.Steps() {
			g.stepKinds[i] = append(g.stepKinds[i], step.Kind)
		}
		g.kind[i] = g.groupKind(c, g.stepKinds[i])
	}
	return g, nil
}

// link records what a component depends on and reads.
func (g *grouping) link(i int, c *project.Component) error {
	for _, dep := range c.Dependencies() {
		if j, selected := g.number[dep]; selected && g.sameOrder(i, j) {
			if j >= i {
				return fmt.Errorf("composing a run: component %q is to run after %q, which follows it", dep, c.Name)
			}
			g.deps[i] = append(g.deps[i], j)
			g.followers[j] = append(g.followers[j], i)
		}
	}
	for _, read := range c.Reads() {
		if j, selected := g.number[read.Component]; selected && read.Step >= 0 && read.State == "" && !slices.Contains(g.reads[i], j) {
			g.reads[i] = append(g.reads[i], j)
			g.readers[j] = append(g.readers[j], i)
		}
		if input := (report.UnknownInput{From: read.Component, Output: read.Output}); read.Step >= 0 && g.in.Unknown[input] {
			g.unknown[i] = append(g.unknown[i], unknownRead{read.Step, input})
		}
	}
	return nil
}

// groupKind returns the kind of a component's only step, or "" if the component cannot join a group, as when it has
// several steps or a gate.
func (g *grouping) groupKind(c *project.Component, kinds []string) string {
	_, refused := g.in.Refused[c.Name]
	if len(kinds) != 1 || refused || g.in.Live[c.Name] || slices.Contains(g.in.Canary, c.Name) || !g.in.Kinds[kinds[0]].Groups {
		return ""
	}
	return kinds[0]
}

// settle finds the groups. It connects components by their reads, and splits the clusters until no dependency path
// leaves one and returns, and no member reads an unknown value from outside. Splits only shrink clusters, so it ends.
func (g *grouping) settle() {
	same := func(i, j int) bool { return g.kind[i] == g.kind[j] && g.sameCredentials(i, j) && g.sameOrder(i, j) }
	g.connect(func(i int) bool { return g.kind[i] != "" }, same)
	for {
		if g.refine() || g.dropUnknown() {
			old := slices.Clone(g.cluster)
			level := slices.Clone(g.level)
			g.connect(func(i int) bool { return old[i] != alone }, func(i, j int) bool { return old[i] == old[j] && level[i] == level[j] })
			continue
		}
		return
	}
}

func (g *grouping) sameOrder(i, j int) bool {
	return g.orders[g.components[i].Name] == g.orders[g.components[j].Name]
}

func (g *grouping) sameCredentials(i, j int) bool {
	return g.in.Credentials[g.components[i].Name] == g.in.Credentials[g.components[j].Name]
}

// connect forms clusters by linking each component to those whose outputs it reads, if may accepts both and together
// accepts the pair. A single component is no cluster.
func (g *grouping) connect(may func(i int) bool, together func(i, j int) bool) {
	lowest := make([]int, len(g.components)) // union-find, the lowest number is the root
	for i := range lowest {
		lowest[i] = i
	}
	find := func(i int) int {
		for lowest[i] != i {
			lowest[i] = lowest[lowest[i]]
			i = lowest[i]
		}
		return i
	}
	for i := range g.components {
		for _, j := range g.reads[i] {
			if may(i) && may(j) && together(i, j) {
				a, b := find(i), find(j)
				lowest[max(a, b)] = min(a, b)
			}
		}
	}
	size := make([]int, len(g.components))
	for i := range g.components {
		size[find(i)]++
	}
	for i := range g.components {
		g.cluster[i] = find(i)
		if size[g.cluster[i]] == 1 {
			g.cluster[i] = alone
		}
		g.level[i] = 0
	}
}

// clusters returns the members of each cluster in run order. The clusters are ordered by their first member.
func (g *grouping) clusters() [][]int {
	members := make(map[int][]int)
	var firsts []int
	for i, cluster := range g.cluster {
		if cluster == alone {
			continue
		}
		if cluster == i { // the first has the lowest number
			firsts = append(firsts, i)
		}
		members[cluster] = append(members[cluster], i)
	}
	out := make([][]int, len(firsts))
	for k, first := range firsts {
		out[k] = members[first]
	}
	return out
}

// dropUnknown removes from their clusters the components that read an unknown output from outside, which one Terraform
// run could not supply. It goes in run order, so that their readers are removed too.
func (g *grouping) dropUnknown() bool {
	dropped := false
	for i := range g.components {
		if g.cluster[i] == alone {
			continue
		}
		for _, read := range g.unknown[i] {
			if from, selected := g.number[read.input.From]; selected && g.cluster[from] == g.cluster[i] {
				continue
			}
			g.missing[i] = read.input
			g.cluster[i] = alone
			dropped = true
			break
		}
	}
	return dropped
}

func (g *grouping) names(ids []int) []string {
	names := make([]string, len(ids))
	for k, i := range ids {
		names[k] = g.components[i].Name
	}
	return names
}
