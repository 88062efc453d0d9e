package engine

import "context"

// Driver is everything that chant does with Terraform roots. Other kinds of steps have the smaller kinds.Driver.
type Driver interface {
	Planner
	Applier
	OutputReader
	Grouper
	Validator
	Inspector
	StateChecker
	Unlocker
}

// Validator checks a target without its inputs.
type Validator interface {
	// Validate returns a *Told if the target cannot be planned with any input values.
	Validate(ctx context.Context, t Target) error
}

// Inspector reads a root's state without planning. Only State and Stored are set in the result.
type Inspector interface {
	Inspect(ctx context.Context, t Target) (Planned, error)
}

// Unlocker releases the backend's lock on a root's state, like terraform force-unlock.
type Unlocker interface {
	ReleaseLock(ctx context.Context, t Target, id string) error
}
