package app

import (
	"context"
	"fmt"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/credentials"
	"github.com/chant-bot/chant/engine"
)

// rootCredentials gives each root its credentials entry and its tokens. Grants are in the database, because they extend
// the operator's settings and no push may change them.
type rootCredentials struct {
	configuredCredentials

	issuer  *credentials.Issuer
	server  *Server
	modules *credentials.ModuleTokens
}

// Entries implements stage.Credentials.
func (c rootCredentials) Entries(repo engine.Repo, env string) (entries []stage.Entry) {
	listed, _ := c.listedAs(repo)
	for _, e := range c.config.EntriesOf(listed, env) {
		if e.Name != "" {
			entries = append(entries, stage.Entry{Name: e.Name, Roots: e.Roots, Owners: e.Owners})
		}
	}
	return entries
}

// Open implements stage.Credentials.
func (c rootCredentials) Open(ctx context.Context, a stage.Access) ([]string, func(), error) {
	if err := c.config.CheckPool(poolName(c.listedAs, a.Repo), a.Env); err != nil {
		return nil, func() {}, repository.Refusef("%v", err)
	}
	if !c.config.Runs(poolName(c.listedAs, a.Repo), a.Env) { // every step asks, even one without credentials
		return nil, func() {}, fmt.Errorf("the environment %s is not in the pool of this process", a.Env)
	}
	if a.Kind == stage.ForApply {
		if err := c.server.checkRules(ctx); err != nil {
			return nil, func() {}, err
		}
	}
	a.Repo, _ = c.listedAs(a.Repo)
	set := c.setOf(a)
	pairs, err := c.load(ctx, set, a)
	if err == nil && c.config.Lists(a.Repo) {
		pairs, err = c.modules.Add(ctx, pairs)
	}
	if err != nil || !set.HasRole() {
		return pairs, func() {}, err
	}
	return c.issuer.Login(ctx, set, a, pairs)
}

// Identity implements stage.Credentials.
func (c rootCredentials) Identity(_ context.Context, a stage.Access) (string, bool) {
	a.Repo, _ = c.listedAs(a.Repo)
	set := c.setOf(a)
	pairs, err := storedPairs(set)
	roles := []string{set.AWSRole, set.GoogleProvider, set.GoogleServiceAccount, set.AzureTenant, set.AzureClient, set.VaultRole}
	// A command and a role may give each root other rights.
	return fmt.Sprintf("%q %q %q %q %q", a.Entry, a.Roots, set.Command, roles, pairs), err == nil
}

// StoredForApply implements stage.Credentials.
func (c rootCredentials) StoredForApply(ctx context.Context, a stage.Access) ([]string, bool) {
	a.Repo, _ = c.listedAs(a.Repo)
	a.Kind = stage.ForApply
	if len(c.setOf(a).Command) > 0 {
		return nil, true
	}
	pairs, err := c.withoutTokens(ctx, a)
	if err == nil && c.config.Lists(a.Repo) { // ignore errors here; the apply reports them
		pairs, _ = c.modules.Add(ctx, pairs) // add the module tokens, as a plan's credentials have them
	}
	return pairs, true
}
