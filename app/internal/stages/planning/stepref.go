package planning

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// StepRef is one step of a component. Rollback steps are numbered after the deploy steps.
type StepRef struct {
	Component *project.Component
	Index     int
}

// stepID is a StepRef that is equal across copies of the component.
type stepID struct {
	component string
	index     int
}

// StepsOf returns a component's deploy steps, gates included. c may be nil.
func StepsOf(c *project.Component) []StepRef {
	if c == nil {
		return nil
	}
	refs := make([]StepRef, len(c.Steps()))
	for i := range refs {
		refs[i] = StepRef{c, i}
	}
	return refs
}

// MembersOf returns the steps of a component that are change-set members: all but its gates.
// A component of gates alone is one member.
func MembersOf(c *project.Component) []StepRef {
	if members := slices.DeleteFunc(StepsOf(c), StepRef.IsGate); len(members) > 0 {
		return members
	}
	return StepsOf(c)[:min(1, len(c.Steps()))]
}

func (r StepRef) id() stepID { return stepID{r.Component.Name, r.Index} }

// Step returns the step as declared.
func (r StepRef) Step() project.Step { return r.Component.WithRollback().Steps()[r.Index] }

// Member names the step in a change set.
func (r StepRef) Member() string { return r.Component.MemberOf(r.Step()) }

// IsGate reports whether the step is a gate.
func (r StepRef) IsGate() bool { return r.Step().Gate != nil }

// IsRollback reports whether the step belongs to a rollback phase.
func (r StepRef) IsRollback() bool { return r.Index >= len(r.Component.Steps()) }

// IsTrailing reports whether the step and all after it are gates. Such a gate guards the
// components that depend on this one.
func (r StepRef) IsTrailing() bool {
	return !slices.ContainsFunc(r.Component.Steps()[r.Index:], func(s project.Step) bool { return s.Gate == nil })
}

// Position returns the phases that contain the step.
func (r StepRef) Position() project.Position { return r.Component.WithRollback().Positions()[r.Index] }

// Unit describes the step to the state machine.
func (r StepRef) Unit() run.Unit {
	return run.Unit{Member: r.Member(), Component: r.Component.Name, Phase: r.Component.WithRollback().PhaseOf(r.Index), Step: r.Step().Kind}
}

// outputReads are the outputs that the step reads, of other components and of earlier phases.
// A command has none: it is approved for any values, and gets them when it starts.
func (r StepRef) outputReads() []project.Read {
	if r.Step().IsCommand() {
		return nil
	}
	reads := slices.DeleteFunc(r.Component.Reads(), func(read project.Read) bool { return read.Step != r.Index })
	_, all, _ := upstream{}.resolve(r.Step(), project.Env{})
	for _, read := range all {
		if read.Source == project.FromOutput && (r.IsRollback() || strings.HasPrefix(read.Component, phasePrefix)) {
			reads = append(reads, read)
		}
	}
	return reads
}

// stepsOfPhase returns the steps of the named phase that have run when this one starts.
func (r StepRef) stepsOfPhase(name string) []StepRef {
	var refs []StepRef
	for i, at := range r.Component.WithRollback().Positions() {
		earlier := i < r.Index && !at.Concurrent(r.Position()) || r.IsRollback() && i != r.Index
		if earlier && slices.ContainsFunc(at, func(l project.Level) bool { return l.Phase == name }) {
			refs = append(refs, StepRef{r.Component, i})
		}
	}
	return refs
}
