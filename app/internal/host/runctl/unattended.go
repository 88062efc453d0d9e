package runctl

import "context"

type unattendedKey struct{}

// Unattended marks a run that a server has started. Repeating such a run is not a person's request.
func Unattended(ctx context.Context) context.Context {
	return context.WithValue(ctx, unattendedKey{}, true)
}

// IsUnattended reports whether ctx comes from Unattended.
func IsUnattended(ctx context.Context) bool { return ctx.Value(unattendedKey{}) != nil }
