package scoping

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/project"
)

// Removal is a root or a step that is no longer declared. A component of its own destroys its resources,
// with the code of an earlier commit.
type Removal struct {
	Order     int // the root's "order", as it was declared
	Component string
	Kind      string // empty for a Terraform root
	Old       *Scope
	Step      stepref.Ref // as Old declares it
	Destroyed bool
	// Undecided says that the step had no field "delete", so it may be removed only if that deletes nothing.
	Undecided bool
	Unapplied string // the last commit after Old that changed the root, or ""
	Err       error  // why it cannot be planned
	// Readers are the components whose deployed code reads it or depends on it.
	Readers []string
}

// RemovalOf returns the removal that a step carries out, or nil for a step that is still declared.
func (s *Scope) RemovalOf(ref stepref.Ref) *Removal {
	if r := s.Removals[ref.Member()]; r != nil && !ref.IsGate() && r.Component == ref.Component.Name {
		return r
	}
	return nil
}

// Noun is what messages call the removed member.
func (r *Removal) Noun() string {
	if r.Kind != "" {
		return "step"
	}
	return "root"
}

// AddRemoval adds a component that destroys a removed root or step. old is the component that deployed it, or nil.
func (s *Scope) AddRemoval(r *Removal, root project.Root, old *project.Component) error {
	for n, claim := 1, r.Component; r.Component == "" || s.Components[r.Component] != nil; n++ {
		r.Component = fmt.Sprintf("%s-removed-%d", cmp.Or(claim, "root"), n)
	}
	c, err := project.Removal(r.Component, root, old)
	if err != nil {
		return err
	}
	r.Order = root.Order
	p := &s.Linked
	s.Removals[root.Name] = r
	s.SecretReaders[root.Name] = r.Old.SecretReaders[root.Name]
	s.Components[c.Name] = c
	p.Components = append(p.Components, c)
	if r.Kind != "" {
		asStep(c, r.Kind, root.Name)
		return nil
	}
	p.Roots = maps.Clone(p.Roots)
	p.Roots[root.Name] = root
	return nil
}

// SortedRemovals returns the removals by the name of their component.
func (s *Scope) SortedRemovals() []*Removal {
	return slices.SortedFunc(maps.Values(s.Removals), func(a, b *Removal) int { return cmp.Compare(a.Component, b.Component) })
}

// asStep changes the Terraform step of a removal's component into a step of another kind.
func asStep(c *project.Component, kind, member string) {
	steps := c.Deploy[0].Steps
	step := &steps[len(steps)-1]
	step.Kind = kind
	step.Input = &project.Node{Kind: project.Object, Fields: []project.Field{
		{Name: "kind", Value: &project.Node{Kind: project.String, Text: kind}},
		{Name: "stack", Value: &project.Node{Kind: project.String, Text: member}},
	}}
}
