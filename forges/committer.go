package forges

import "context"

// Committers reads the git identity of chant's own account.
type Committers interface {
	// Committer returns the name and address that the forge attributes to the account.
	Committer(ctx context.Context) (name, email string, err error)
}
