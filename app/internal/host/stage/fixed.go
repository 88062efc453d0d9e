package stage

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/engine"
)

// FixedCredentials are the same for every repository, environment and root. The command line uses them.
type FixedCredentials struct {
	plan, apply []string
	separate    bool
}

// OneSet returns the credentials of a process whose plans and applies log in alike, such as a CI job.
func OneSet(pairs []string) FixedCredentials { return FixedCredentials{plan: pairs, apply: pairs} }

// TwoSets returns credentials that keep the apply set from all unapproved code.
func TwoSets(plan, apply []string) FixedCredentials {
	return FixedCredentials{plan: plan, apply: apply, separate: true}
}

// For implements Credentials.
func (c FixedCredentials) For(_ context.Context, _ engine.Repo, _ string, kind CredentialKind) ([]string, error) {
	if kind == ForApply {
		return c.apply, nil
	}
	return c.plan, nil
}

// Open implements Credentials.
func (c FixedCredentials) Open(ctx context.Context, a Access) ([]string, func(), error) {
	pairs, err := c.For(ctx, a.Repo, a.Env, a.Kind)
	return pairs, func() {}, err
}

// StoredForApply implements Credentials. An empty set is known, so it is not nil.
func (c FixedCredentials) StoredForApply(context.Context, Access) ([]string, bool) {
	return append([]string{}, c.apply...), c.separate
}

// Identity implements Credentials. It is never known, because the pairs may only point at files or at the machine's role.
func (FixedCredentials) Identity(context.Context, Access) (string, bool) { return "", false }

// Entries implements Grants. There are none, so no root needs a grant.
func (FixedCredentials) Entries(engine.Repo, string) []Entry { return nil }

// Adopt implements Grants.
func (FixedCredentials) Adopt(context.Context, engine.Repo, string, Entry, func() ([]string, error)) error {
	return errors.ErrUnsupported
}

// Expire implements Grants.
func (FixedCredentials) Expire(context.Context, engine.Repo, string, string, string, func() ([]string, error)) error {
	return errors.ErrUnsupported
}

// Grant implements Grants.
func (FixedCredentials) Grant(context.Context, engine.Repo, string, Entry, string, string) error {
	return errors.ErrUnsupported
}

// Granted implements Grants.
func (FixedCredentials) Granted(context.Context, engine.Repo, string, Entry, string) (bool, error) {
	return false, errors.ErrUnsupported
}
