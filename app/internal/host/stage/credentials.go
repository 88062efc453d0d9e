package stage

import (
	"context"

	"github.com/chant-bot/chant/engine"
)

// Access is a request for the credentials of one step, or of one group.
type Access struct {
	Repo  engine.Repo
	Env   string
	Kind  CredentialKind
	Entry string   // "" for the environment's default
	Roots []string // as PROJECT/ROOT in a workspace project
	// Step identifies the step among all runs, also after a restart.
	Step, Commit string
	// Digest and Approvers are those of the plan that applies.
	Digest    string
	Approvers []string
}

// Entry is a set of credentials that only some roots get.
type Entry struct {
	Name          string
	Roots, Owners []string
}

// Credentials provides KEY=VALUE pairs for the processes of steps.
type Credentials interface {
	Grants

	// For returns an environment's default set, without the tokens that Open issues. It is empty if none is configured.
	For(ctx context.Context, repo engine.Repo, env string, kind CredentialKind) ([]string, error)
	// Open returns the set of one step, which is valid until done is called.
	Open(ctx context.Context, a Access) (pairs []string, done func(), err error)
	// StoredForApply returns the credentials that the apply of a plan will get. separate is false if plans and applies
	// share credentials. pairs is nil if they come from a command, or cannot be read.
	StoredForApply(ctx context.Context, a Access) (pairs []string, separate bool)
	// Identity is equal for two steps that log in with equal settings, whatever tokens those lead to. It may contain
	// secrets. If it is not known, plans share nothing that they read.
	Identity(ctx context.Context, a Access) (identity string, known bool)
}

// Grants records which roots may use the entries that are restricted to some roots.
type Grants interface {
	// Entries returns an environment's restricted entries. A root gets the first that selects it.
	Entries(repo engine.Repo, env string) []Entry
	// Adopt grants an entry to the roots that existed before it. It calls existing only for a new entry.
	Adopt(ctx context.Context, repo engine.Repo, env string, e Entry, existing func() (ids []string, err error)) error
	// Expire ends the grants of the roots that a workspace project no longer has. applied is the time of the project's
	// last apply. existing lists its roots, and is called only if applied is newer than in the previous call.
	Expire(ctx context.Context, repo engine.Repo, env, projectName, applied string, existing func() (ids []string, err error)) error
	// Grant lets the root with an ID use an entry, and Granted reports whether it may.
	Grant(ctx context.Context, repo engine.Repo, env string, e Entry, id, by string) error
	Granted(ctx context.Context, repo engine.Repo, env string, e Entry, id string) (bool, error)
}
