package project

import (
	"slices"

	"github.com/chant-bot/chant/engine/digest"
)

// MemberOf returns the name under which a step appears in a plan: its root, or else its stack if that is a literal, or
// else its component. A command step's name has a suffix.
func (c *Component) MemberOf(s Step) string {
	if s.IsCommand() {
		return c.commandMember(s)
	}
	if root := s.RootOf(); root != "" {
		return root
	}
	if n := s.Input.Get("stack"); s.Gate == nil && n != nil && n.Kind == String && n.Text != "" && badRootName(n.Text) == "" {
		return n.Text
	}
	if s.Kind == PublishArtifact { // the component's name often stands for its stack too
		return c.Name + "-artifact"
	}
	return c.Name
}

// WithRollback returns a copy whose Steps are the deploy steps and then the rollback steps.
func (c *Component) WithRollback() *Component {
	if len(c.Rollback) == 0 {
		return c
	}
	all := *c
	all.Deploy, all.Rollback = slices.Concat(c.Deploy, c.Rollback), nil
	return &all
}

// Level is a phase that contains a step, directly or through nested phases.
type Level struct {
	Phase string `json:"phase"`
	// First is the index of the phase's first step. It tells phases of one name apart.
	First    int  `json:"first"`
	Parallel bool `json:"parallel,omitempty"`
}

// Position lists the phases that contain a step, outermost first.
type Position []Level

// Concurrent reports whether two steps of one component may run at the same time.
func (p Position) Concurrent(other Position) bool {
	n := 0
	for n < min(len(p), len(other)) && p[n] == other[n] {
		n++
	}
	return n > 0 && p[n-1].Parallel
}

// Positions returns the position of each of Steps.
func (c *Component) Positions() []Position {
	var all []Position
	var visit func(outer Position, p DeployPhase)
	visit = func(outer Position, p DeployPhase) {
		at := append(slices.Clip(outer), Level{Phase: p.Name, First: len(all), Parallel: p.Parallel})
		for _, s := range p.Steps {
			if s.Phase != nil {
				visit(at, *s.Phase)
			} else {
				all = append(all, at)
			}
		}
	}
	for _, p := range c.Deploy {
		visit(nil, p)
	}
	return all
}

// ValueAt follows a dot path into v, as a reference does.
func ValueAt(v digest.Value, path string) digest.Value { return walk(v, path) }

// ComponentGate names a component's gate among the gates of a green commit.
func ComponentGate(component, gate string) string { return component + "." + gate }
