package forges

import (
	"context"
	"iter"

	"github.com/chant-bot/chant/engine"
)

// Accounts is implemented by forges that can look up accounts and teams, and follow an account through a rename.
type Accounts interface {
	// Access returns an account as it is now, and its permission. It goes by the ID, or by the login if the ID is 0.
	// The error is ErrNotFound for an account that was deleted.
	Access(ctx context.Context, repo engine.Repo, who engine.Actor) (engine.Actor, Permission, error)
	// HasTeam reports whether a team exists. It is also false for one that the forge hides from chant without an error.
	HasTeam(ctx context.Context, org, team string) (bool, error)
}

// Push is one move of a branch.
type Push struct {
	// Before is "" if the push created the branch.
	Before, After string
	By            engine.Actor
}

// Pushes is implemented by forges that log who pushed.
type Pushes interface {
	// Pushes yields the recent pushes to a branch, newest first. A push may appear a moment after it has ended.
	Pushes(ctx context.Context, repo engine.Repo, branch string) iter.Seq2[Push, error]
}

// PullPushes is implemented by forges that log who pushed to a pull request.
type PullPushes interface {
	// PullPushes returns the pushes that led to a pull request's head, in any order. It may leave out those from
	// before the pull request was opened. Before is "" where the forge does not say.
	PullPushes(ctx context.Context, change engine.Change) ([]Push, error)
}
