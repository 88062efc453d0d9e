package git

import (
	"cmp"
	"context"
	"strings"
)

const (
	nameVar  = "CHANT_LIFECYCLE_COMMITTER_NAME"
	emailVar = "CHANT_LIFECYCLE_COMMITTER_EMAIL"

	defaultEmail = "chant@localhost"
)

// committerVars picks the variables that name a committer.
func committerVars(environ []string) map[string]string {
	vars := map[string]string{}
	for _, kv := range environ {
		name, value, _ := strings.Cut(kv, "=")
		switch name {
		case nameVar, emailVar, "GIT_COMMITTER_NAME", "GIT_COMMITTER_EMAIL":
			vars[name] = value
		}
	}
	return vars
}

// Committer returns the identity for chant's commits and tags. It uses CHANT_LIFECYCLE_COMMITTER_NAME and
// _EMAIL, then the repository's configuration, and then chant and chant@localhost.
func (c *Clone) Committer() (Person, error) { return c.identity(c.repo.config), nil }

// Identity is Committer with the pushing account as the default, which is what push
// rules expect. An API outage must not stop a ledger write, so it falls back to Committer.
func (c *Clone) Identity(ctx context.Context) (Person, error) {
	if own, err := c.Committer(); !c.cmd.owned && own.Email != defaultEmail {
		return own, err
	}
	if c.account.Load() == nil && c.cmd.auth.Account != nil {
		if account, err := c.cmd.auth.Account(ctx); err == nil {
			c.account.Store(&account)
		}
	}
	if account := c.account.Load(); account != nil {
		return c.identity([]setting{{"user.name", account.Name}, {"user.email", account.Email}}), nil
	}
	return c.Committer()
}

func (c *Clone) identity(config []setting) Person {
	configured := func(key string) string { return strings.TrimSpace(valueOf(config, key)) }
	named := c.process
	if c.cmd.owned { // a server ignores GIT_COMMITTER_NAME and GIT_COMMITTER_EMAIL
		named = map[string]string{nameVar: named[nameVar], emailVar: named[emailVar]}
	}
	return Person{
		Name: cmp.Or(named[nameVar], named["GIT_COMMITTER_NAME"],
			configured("committer.name"), configured("user.name"), "chant"),
		Email: cmp.Or(named[emailVar], named["GIT_COMMITTER_EMAIL"],
			configured("committer.email"), configured("user.email"), defaultEmail),
	}
}
