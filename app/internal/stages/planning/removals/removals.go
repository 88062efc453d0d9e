// Package removals finds the deployed roots and steps that a change stops declaring. It decides whether to destroy
// their resources or leave them in place, and in which order.
package removals

import (
	"context"

	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// Left describes the removed roots and steps whose resources stay in place.
type Left struct {
	// Notices tell reviewers why each such root is not destroyed.
	Notices []string
	Steps   []LeftStep
	// States has, by hash, the states of the roots that a root rule no longer declares, but whose files still exist.
	States map[string]record.LeftState
	// Renamed has, by old name, the members that a pull request only renames.
	Renamed map[string]string

	dirs []string // of the roots that an edit of the root rules has dropped
}

// finder compares a scope with the commits that its environment has deployed.
type finder struct {
	scope      *scoping.Scope
	left       *Left
	canDestroy func(project.Step) bool
}

// Find adds a component to a scope for each deployed root or step that the change removes, and returns those that are
// not to be destroyed. canDestroy reports whether the kind of a step without a state can list and delete its resources.
func Find(ctx context.Context, s *scoping.Scope, canDestroy func(project.Step) bool) (*Left, error) {
	f := &finder{scope: s, left: &Left{States: map[string]record.LeftState{}}, canDestroy: canDestroy}
	if !s.History.TracksStates() {
		return f.left, nil
	}
	return f.left, f.find(ctx)
}
