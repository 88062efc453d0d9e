package forges

import (
	"context"
	"iter"

	"github.com/chant-bot/chant/engine"
)

// Accounts looks up accounts and teams, and follows an account through a rename.
type Accounts interface {
	// Access returns an account as it is now, and its permission. It goes by the ID, or by the login if the ID is 0.
	// The error is ErrNotFound for an account that was deleted.
	Access(ctx context.Context, repo engine.Repo, who engine.Actor) (engine.Actor, Permission, error)
	// HasTeam reports whether a team exists. It is also false for one that the forge hides from chant without an error.
	HasTeam(ctx context.Context, org, team string) (bool, error)
}

// CodeReaders checks access to a repository's code. It is optional: only GitLab has it, because read permission
// does not imply that access there.
type CodeReaders interface {
	CanReadCode(ctx context.Context, repo engine.Repo, login string) (bool, error)
}

// Reviewers checks who can be asked for a review. It is optional: only Forgejo has it, because some readers have
// no permission of their own there.
type Reviewers interface {
	CanReview(ctx context.Context, repo engine.Repo, login string) (bool, error)
}

// Push is one move of a branch.
type Push struct {
	// Before is "" if the push created the branch.
	Before, After string
	By            engine.Actor
}

// Pushes reads who pushed to a branch.
type Pushes interface {
	// Pushes yields the recent pushes to a branch, newest first. A push may appear a moment after it has ended.
	Pushes(ctx context.Context, repo engine.Repo, branch string) iter.Seq2[Push, error]
}

// PullPushes reads who pushed to a pull request.
type PullPushes interface {
	// PullPushes returns the pushes that led to a pull request's head, in any order. It may leave out those from
	// before the pull request was opened. Before is "" where the forge does not say.
	PullPushes(ctx context.Context, change engine.Change) ([]Push, error)
}
