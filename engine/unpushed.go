package engine

import "context"

// UnpushedState is a Terraform state that its backend rejected at the end of an apply. It is kept in a file on the
// machine that applied.
type UnpushedState struct {
	ID     string // unique; 12 hex digits
	Member string
	File   string // its path on that machine, for messages
}

// UnpushedStates records a state that the backend rejected, so that no machine plans from the stale one. Such a
// plan would create existing resources again.
type UnpushedStates interface {
	// Keep records a rejected state. It is called again whenever the driver finds the file still there.
	Keep(ctx context.Context, s UnpushedState) error
	// Void reports whether an administrator has unlocked the root. The file with the rejected state must then be
	// ignored.
	Void(ctx context.Context, id string) (bool, error)
	// Stored is called once the backend has the state, before the file is deleted. If it fails, the root is not planned.
	Stored(ctx context.Context, id string) error
}
