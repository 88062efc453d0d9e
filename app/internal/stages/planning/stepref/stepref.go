// Package stepref identifies one step of a component, and tells which outputs it reads.
package stepref

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// Ref is one step of a component. Rollback steps are numbered after the deploy steps.
type Ref struct {
	Component *project.Component
	Index     int
}

// ID identifies a step by names. Unlike a Ref, it is equal across copies of the component.
type ID struct {
	component string
	index     int
}

// All returns a component's deploy steps, gates included. c may be nil.
func All(c *project.Component) []Ref {
	if c == nil {
		return nil
	}
	refs := make([]Ref, len(c.Steps()))
	for i := range refs {
		refs[i] = Ref{c, i}
	}
	return refs
}

// Members returns the steps of a component that appear in a change set, which are all but its gates. A component that
// has only gates appears once, as its first gate.
func Members(c *project.Component) []Ref {
	if members := slices.DeleteFunc(All(c), Ref.IsGate); len(members) > 0 {
		return members
	}
	return All(c)[:min(1, len(c.Steps()))]
}

// ID returns the step's ID.
func (r Ref) ID() ID { return ID{r.Component.Name, r.Index} }

// Step returns the step as declared.
func (r Ref) Step() project.Step { return r.Component.WithRollback().Steps()[r.Index] }

// Member returns the step's name in a change set.
func (r Ref) Member() string { return r.Component.MemberOf(r.Step()) }

// IsGate reports whether the step is a gate.
func (r Ref) IsGate() bool { return r.Step().Gate != nil }

// IsRollback reports whether the step belongs to a rollback phase.
func (r Ref) IsRollback() bool { return r.Index >= len(r.Component.Steps()) }

// IsTrailing reports whether the step and all after it are gates. Such a gate guards the
// components that depend on this one.
func (r Ref) IsTrailing() bool {
	return !slices.ContainsFunc(r.Component.Steps()[r.Index:], func(s project.Step) bool { return s.Gate == nil })
}

// Position returns the phases that contain the step.
func (r Ref) Position() project.Position { return r.Component.WithRollback().Positions()[r.Index] }

// Unit describes the step to package run, which decides what an apply does next.
func (r Ref) Unit() run.Unit {
	return run.Unit{Member: r.Member(), Component: r.Component.Name, Phase: r.Component.WithRollback().PhaseOf(r.Index), Step: r.Step().Kind}
}

// OutputReads returns the outputs that the step's plan reads, from other components and from earlier phases. A command
// has none, because it is approved for any values and gets them when it starts.
func (r Ref) OutputReads() []project.Read {
	if r.Step().IsCommand() {
		return nil
	}
	reads := slices.DeleteFunc(r.Component.Reads(), func(read project.Read) bool { return read.Step != r.Index })
	_, all, _ := ResolveEnv(r.Step(), project.Env{})
	for _, read := range all {
		unlisted := r.IsRollback() || strings.HasPrefix(read.Component, PhasePrefix) // Component.Reads omits these
		if read.Source == project.FromOutput && unlisted {
			reads = append(reads, read)
		}
	}
	return reads
}

// StepsOfPhase returns the steps of the named phase that have run when this one starts.
func (r Ref) StepsOfPhase(name string) []Ref {
	var refs []Ref
	for i, at := range r.Component.WithRollback().Positions() {
		earlier := i < r.Index && !at.Concurrent(r.Position())
		if r.IsRollback() { // it may read any other step
			earlier = i != r.Index
		}
		if earlier && slices.ContainsFunc(at, func(l project.Level) bool { return l.Phase == name }) {
			refs = append(refs, Ref{r.Component, i})
		}
	}
	return refs
}

// IsStateless reports whether a step deploys resources without a Terraform state, as Kubernetes and CloudFormation
// steps do.
func IsStateless(ref Ref) bool {
	return !ref.IsGate() && !ref.IsRollback() && !ref.Step().IsCommand() && ref.Step().RootOf() == ""
}

// OfRoot returns the step that deploys a root of a component.
func OfRoot(c *project.Component, root string) Ref {
	return Ref{c, slices.IndexFunc(c.Steps(), func(step project.Step) bool { return step.RootOf() == root })}
}

// RunsBefore reports whether the step ends before another step of its component starts.
func (r Ref) RunsBefore(other Ref) bool {
	return r.Index < other.Index && !r.Position().Concurrent(other.Position())
}
