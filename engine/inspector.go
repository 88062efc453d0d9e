package engine

import "context"

// Inspector reads a root's state without planning. Only State and Stored are set in the result.
type Inspector interface {
	Inspect(ctx context.Context, t Target) (Planned, error)
}
