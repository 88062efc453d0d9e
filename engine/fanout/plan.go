// Package fanout decides the course of a fan-out, the command that deploys what has changed since a commit without a
// pull request: which components run next, what a failure blocks, and what a later run can skip. It does no I/O. The
// caller runs the components and reports how they ended.
package fanout

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
)

// Reason says why a component does not run.
type Reason string

// The reasons.
const (
	Unaffected     Reason = "unaffected"
	Indeterminate  Reason = "indeterminate"
	AlreadyApplied Reason = "already-applied"
	Blocked        Reason = "blocked"
)

// Skip is a component that does not run.
type Skip struct {
	Component string `json:"component"`
	Reason    Reason `json:"reason"`
	// BlockedBy is the component that failed or was stopped, even if this one depends on it only indirectly.
	BlockedBy string `json:"blockedBy,omitempty"`
}

// Plan is what a fan-out will do. A resumed run keeps its digest, although less is left to do.
type Plan struct {
	Digest    digest.Digest `json:"digest"`
	Changed   []string      `json:"changed"`
	Waves     [][]string    `json:"waves"`
	Seeds     []string      `json:"seeds"`
	Unclaimed []string      `json:"unclaimed"`
	Skipped   []Skip        `json:"skipped"`

	dependsOn map[string][]string // within the plan
	orders    graph.Order
}

// Derive returns the plan for a selection. inputs has a digest of each component's sources, so that other sources give
// another plan digest.
func Derive(components []*project.Component, s graph.Selection, inputs map[string]digest.Digest) (Plan, error) {
	d, err := graph.FanOutDigest(components, s, inputs)
	if err != nil {
		return Plan{}, err
	}
	p := Plan{
		Digest: d, Changed: s.Changed, Waves: s.Waves, Seeds: graph.Seeds(components, s), Unclaimed: s.Unclaimed,
		Skipped: []Skip{}, dependsOn: map[string][]string{}, orders: graph.Orders(components),
	}
	selected, unsure := setOf(s.Order()), setOf(s.Indeterminate)
	for _, c := range components {
		switch {
		case unsure[c.Name]:
			p.Skipped = append(p.Skipped, Skip{Component: c.Name, Reason: Indeterminate})
		case !selected[c.Name] && !c.Disabled:
			p.Skipped = append(p.Skipped, Skip{Component: c.Name, Reason: Unaffected})
		}
		for _, dep := range c.Dependencies() {
			if selected[c.Name] && selected[dep] {
				p.dependsOn[c.Name] = append(p.dependsOn[c.Name], dep)
			}
		}
	}
	slices.SortFunc(p.Skipped, func(a, b Skip) int { return digest.Compare(a.Component, b.Component) })
	return p, nil
}

func setOf(names []string) map[string]bool {
	set := make(map[string]bool, len(names))
	for _, name := range names {
		set[name] = true
	}
	return set
}

// Order is every component of the plan in the order of its waves.
func (p Plan) Order() []string { return slices.Concat(p.Waves...) }

// Affected lists the changed units that another tool found, in the format of `chant lifecycle affected --json`.
type Affected struct{ Changed, Indeterminate []string }

// ParseAffected reads that format. It ignores items that are not strings, and fails without the array "changed".
// Dependents count as changed.
func ParseAffected(data []byte) (Affected, error) {
	var raw struct {
		Changed       *[]any `json:"changed"`
		Dependents    []any  `json:"dependents"`
		Indeterminate []any  `json:"indeterminate"`
	}
	if err := json.Unmarshal(data, &raw); err != nil {
		return Affected{}, fmt.Errorf("want a document such as {\"changed\":[\"net\"]}: %w", err)
	}
	if raw.Changed == nil {
		return Affected{}, errors.New("field changed: want an array of what changed, as in {\"changed\":[\"net\"]}")
	}
	return Affected{
		Changed:       texts(slices.Concat(*raw.Changed, raw.Dependents)),
		Indeterminate: texts(raw.Indeterminate),
	}, nil
}

func texts(items []any) []string {
	var out []string
	for _, item := range items {
		if s, ok := item.(string); ok {
			out = append(out, s)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// Select returns the components that deploy the listed units, and their dependents. A unit that no component deploys is
// reported as unclaimed. A component that is both changed and indeterminate counts as changed.
func (a Affected) Select(components []*project.Component) (graph.Selection, error) {
	changed, unclaimed := claimants(components, a.Changed)
	s, err := graph.SelectChanges(components, graph.Changes{Components: changed})
	if err != nil {
		return s, err
	}
	unsure, more := claimants(components, a.Indeterminate)
	selected := setOf(s.Order())
	// Replace the graph's own list of components that may have changed, because the tool that wrote the Affected list has
	// judged them.
	s.Indeterminate = slices.DeleteFunc(unsure, func(c string) bool { return selected[c] })
	s.Unclaimed = slices.Concat(unclaimed, more)
	slices.Sort(s.Unclaimed)
	s.Unclaimed = slices.Compact(s.Unclaimed)
	return s, nil
}

// WithCanary moves the selected canary components into a first wave of their own.
func WithCanary(components []*project.Component, s graph.Selection, canary []string) (graph.Selection, error) {
	first, err := graph.SelectChanges(components, graph.Changes{Components: slices.Concat(s.Changed, s.Dependents), Canary: canary})
	s.Waves = first.Waves
	return s, err
}

// claimants returns the enabled components that deploy one of the units, and the units that no component deploys, both
// sorted. The units of a disabled component are in neither list.
func claimants(components []*project.Component, units []string) (claiming, unclaimed []string) {
	asked, claimed := setOf(units), map[string]bool{}
	claiming, unclaimed = []string{}, []string{}
	for _, c := range components {
		mine := false
		for _, u := range c.Units() {
			if asked[u.Name] {
				mine, claimed[u.Name] = true, true
			}
		}
		if mine && !c.Disabled {
			claiming = append(claiming, c.Name)
		}
	}
	for _, u := range units {
		if !claimed[u] {
			unclaimed = append(unclaimed, u)
		}
	}
	slices.Sort(claiming)
	return claiming, unclaimed
}
