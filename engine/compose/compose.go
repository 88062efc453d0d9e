// Package compose decides how each component of a run is planned when it reads an output that another one changes in
// the same run. It can join that one in a group, which is a single Terraform run. It can be previewed with stand-in
// values. Or it is a hole, which is planned and approved in a later round, once the value exists. For a component
// that could have joined a group and did not, the result says why.
//
// The package plans nothing itself. Input order never matters, and names come out in run order.
//
// Components that read each other's outputs form a cluster, which is split only where running it as one unit
// would create a cycle. The splits are not minimal, because that would take quadratic time.
package compose

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// Input has the facts from which a Composition is derived.
type Input struct {
	Components []*project.Component // all of the project
	Selection  graph.Selection
	// Kinds says which step kinds can be grouped or previewed. A missing kind can be neither.
	Kinds map[string]Ability
	// Live marks the components that keep no state, and so cannot join a group.
	Live map[string]bool
	// Refused has the components that a driver cannot plan in a group. If a whole group fails to plan, list all its members
	// with FallbackPlan and compose again, so that they are planned one by one.
	Refused map[string]Refusal
	// Credentials names each component's credentials. The members of a group must have the same.
	Credentials map[string]string
	// Unknown marks the outputs that are read and have no value yet, or that their component's plan changes. Compose again
	// as more become known.
	Unknown map[report.UnknownInput]bool
	// Overlaid lists, by component, the steps that are planned with the new output values from their upstreams' plans.
	// These steps need not wait for a later round.
	Overlaid map[string][]int
	// Canary components run first, by themselves.
	Canary []string
	// WaveGates reports that each wave is planned, component by component, only after the one before it has applied.
	WaveGates bool
}

// Ability says how a step kind can be planned with a value that does not exist yet.
type Ability struct {
	Groups   bool
	Previews bool
	// Off names the setting that keeps this step kind from forming groups, or is "".
	Off string
}

// Refusal is why a component joins no group.
type Refusal struct {
	Kind   report.FallbackKind
	Reason string // for people
}

// Way is how a step is planned.
type Way string

// The ways to plan a step. A Plain step reads only outputs that keep their current values.
const (
	Plain   Way = "plain"
	Grouped Way = "group"
	Preview Way = "preview"
	Hole    Way = "hole"
)

// Group is several components that are planned and applied in one Terraform run. Every unknown or changing output that
// one of them reads comes from another of them.
type Group struct {
	ID         string // the name of its first member
	Wave       int    // 1-based, in Composition.Waves
	Capability string // step kind
	Members    []string
}

// Composition is how a run is planned.
type Composition struct {
	// Waves are the selection's waves, rearranged so that each group is in one wave: the first after all of its outside
	// dependencies.
	Waves     [][]string
	Groups    []Group // by wave, then ID
	Fallbacks []report.Fallback
	// Ways says, by selected component, how each of its project.Component.Steps is planned.
	Ways map[string][]Way
}

// Of decides how to plan a selection. It splits a cluster only where a dependency path between two of its components
// leads outside it. The pieces may be smaller than necessary, which costs further approvals but never lets one cover
// more. It fails if the selection was not derived from these components.
func Of(in Input) (Composition, error) {
	g, err := newGrouping(in)
	if err != nil {
		return Composition{}, err
	}
	g.settle()
	fallbacks := g.takeBack()
	c := Composition{Waves: g.waves(), Groups: []Group{}, Ways: g.ways()}
	wave := map[string]int{}
	for k, names := range c.Waves {
		for _, name := range names {
			wave[name] = k + 1
		}
	}
	for _, members := range g.clusters() {
		first := g.components[members[0]].Name
		c.Groups = append(c.Groups, Group{ID: first, Wave: wave[first], Capability: g.kind[members[0]], Members: g.names(members)})
	}
	slices.SortFunc(c.Groups, func(a, b Group) int { return cmp.Or(cmp.Compare(a.Wave, b.Wave), cmp.Compare(a.ID, b.ID)) })
	c.Fallbacks = g.fallbacks(fallbacks)
	return c, nil
}
