package engine

import (
	"context"

	"github.com/chant-bot/chant/engine/digest"
)

// StaleOutput is an output of another state that has changed since a saved plan read it.
type StaleOutput struct {
	Address string // of the data source, without instance keys
	Output  string
}

// StateCheck asks about the remote state values of one member of a saved plan.
type StateCheck struct {
	Plan Planned
	// Position is the member's place in its group, from 1. It is 0 outside a group.
	Position int
	// Target is called only if the plan read a remote state.
	Target func() (Target, error)
}

// StateChecker finds the remote state values that have changed since a plan read them.
type StateChecker interface {
	// StaleOutputs reads again every state that the saved plan read.
	StaleOutputs(ctx context.Context, c StateCheck) ([]StaleOutput, error)
}

// Overlay replaces some outputs of another root's state while a reader of that state is planned.
type Overlay struct {
	// Blocks has the addresses of the data sources that read the state, without instance keys. The value is true if every
	// instance of the block reads it.
	Blocks map[string]bool
	// Outputs are the new values. An absent value removes the output.
	Outputs map[string]Output
	// Empty reports that the state has no outputs yet, and may not exist.
	Empty bool
	// Matches reports whether the evaluated arguments of a data source name the state.
	Matches func(backend, workspace string, config digest.Value) bool
}

// StandInError says that a root cannot be previewed, because of where an unknown output goes.
type StandInError struct {
	// Reaches is that place, such as "a provisioner of aws_instance.web".
	Reaches string
}

func (e *StandInError) Error() string { return "an unknown output reaches " + e.Reaches }
