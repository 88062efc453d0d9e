package forges

import "context"

// Committers is implemented by a Forge that knows the git identity of its own account.
type Committers interface {
	// Committer returns the name and address that the forge attributes to the account.
	Committer(ctx context.Context) (name, email string, err error)
}
