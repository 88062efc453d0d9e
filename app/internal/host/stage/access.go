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
	Roots []string // as MEMBER/ROOT in a workspace member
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

// Identifier is implemented by Credentials that can say whether two steps act as the same identity.
type Identifier interface {
	// Identity is equal for equal settings, whatever tokens they lead to. It may contain secrets.
	Identity(ctx context.Context, a Access) (string, error)
}

// ApplySet is implemented by Credentials whose applies may get another set than their plans.
type ApplySet interface {
	// StoredForApply returns an entry's apply set. It is nil if that comes from a command or cannot be read.
	StoredForApply(ctx context.Context, a Access) []string
}

// RootCredentials are Credentials that depend on the root.
type RootCredentials interface {
	ApplySet

	// Entries returns an environment's restricted entries. A root gets the first that selects it.
	Entries(repo engine.Repo, env string) []Entry
	// Open returns KEY=VALUE pairs that are valid until done is called.
	Open(ctx context.Context, a Access) (pairs []string, done func(), err error)

	// Adopt grants an entry to the roots that existed before it. It calls existing only for a new entry.
	Adopt(ctx context.Context, repo engine.Repo, env string, e Entry, existing func() (ids []string, err error)) error
	// Expire ends the grants of the roots that a workspace member no longer has, as of the apply with a
	// timestamp. It calls existing only for a newer apply than before.
	Expire(ctx context.Context, repo engine.Repo, env, member, applied string, existing func() (ids []string, err error)) error
	// Grant lets the root with an ID use an entry, and Granted reports whether it may.
	Grant(ctx context.Context, repo engine.Repo, env string, e Entry, id, by string) error
	Granted(ctx context.Context, repo engine.Repo, env string, e Entry, id string) (bool, error)
}
