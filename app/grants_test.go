//go:build e2e || soak

package app

import (
	"errors"
	"testing"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/sqltest"
)

func TestAGrantEndsWhenItsRootIsRemoved(t *testing.T) {
	t.Parallel()
	ctx, entry := t.Context(), stage.Entry{Name: "data"}
	repo := engine.Repo{Instance: engine.Instance{Kind: engine.GitHub, Host: "github.com"}, Owner: "acme", Name: "infra"}
	c := rootCredentials{server: &Server{db: sqltest.Open(t)}, configuredCredentials: configuredCredentials{
		config: &config.Config{
			GitHub:      config.Forge{WebURL: "https://github.com"},
			Credentials: []config.Credentials{{Repository: "acme/infra", Env: "prod", Name: entry.Name}},
		},
		listedAs: func(r engine.Repo) (engine.Repo, bool) { return r, true },
	}}
	roots := func(ids ...string) func() ([]string, error) { return func() ([]string, error) { return ids, nil } }
	if err := errors.Join(
		c.Adopt(ctx, repo, "prod", entry, roots("remains", "existed")),
		c.Grant(ctx, repo, "prod", entry, "added", "github:dba"),
		c.Grant(ctx, repo, "prod", entry, "unmerged", "github:dba"),
		c.Expire(ctx, repo, "prod", "", "2", roots("remains", "existed", "added")),
		c.Expire(ctx, repo, "prod", "", "3", roots("remains")),
		c.Expire(ctx, repo, "prod", "", "1", roots()), // from a job that read an older ledger
	); err != nil {
		t.Fatal(err)
	}
	for id, want := range map[string]bool{"remains": true, "unmerged": true, "existed": false, "added": false} {
		if got, err := c.Granted(ctx, repo, "prod", entry, id); got != want || err != nil {
			t.Errorf("%s: granted is %t, error %v", id, got, err)
		}
	}
}
