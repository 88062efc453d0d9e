package config

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func withPools(entries ...Pool) *Config {
	c := withRepositories("acme/*", "labs/net")
	c.Database = "postgres://chant@db.test/chant"
	c.Pools = entries
	return c
}

func TestTheFirstEntryThatMatchesNamesThePool(t *testing.T) {
	t.Parallel()
	c := withPools(
		Pool{Name: "default", Repositories: []string{"acme/infra"}, Envs: []string{"prod-test"}},
		Pool{Name: "prod", Repositories: []string{"acme/Infra"}, Envs: []string{"prod", "prod-*"}},
		Pool{Name: "dev", Repositories: []string{"acme/*"}, Envs: []string{"dev"}},
		Pool{Name: "prod", Repositories: []string{"labs/net"}},
	)
	if errs := c.mistakes(); len(errs) > 0 {
		t.Fatal(errs)
	}
	for at, want := range map[string]string{
		"acme/infra prod": "prod", "ACME/infra prod-eu": "prod", "labs/net any": "prod", "acme/web dev": "dev",
		"acme/infra prod-test": "default", "acme/infra Prod": "default", "acme/web prod": "default",
	} {
		name, env, _ := strings.Cut(at, " ")
		repo, _ := c.Named(name)
		if got := c.PoolOf(repo, env); got != want {
			t.Errorf("%s is in the pool %s, want %s", at, got, want)
		}
	}
	if got := c.PoolNames(); !slices.Equal(got, []string{"default", "prod", "dev"}) {
		t.Errorf("pools: %v", got)
	}
	// Only a named repository is followed through a rename, so that no other gets its pool.
	if got := c.NamedRepositories(); !slices.Equal(got, []string{"labs/net", "acme/infra"}) {
		t.Errorf("named: %v", got)
	}
}

func TestMistakesInPoolsNameTheirKey(t *testing.T) {
	t.Parallel()
	infra := []string{"acme/infra"}
	for want, edit := range map[string]func(*Config){
		"pools: needs a PostgreSQL":           func(c *Config) { c.Database = "" },
		"pool: needs a PostgreSQL":            func(c *Config) { c.Database, c.Pools, c.Pool = "", nil, "none" },
		`pool: no entry of pools is named "p`: func(c *Config) { c.Pool = "production" },
		"pools[0].name: want a name other":    func(c *Config) { c.Pools[0].Name = "none" },
		"pools[0].name: want a name":          func(c *Config) { c.Pools[0].Name = "Prod_1" },
		"pools[0].repositories: list":         func(c *Config) { c.Pools[0].Repositories = nil },
		`pools[0].repositories: "labs/web"`:   func(c *Config) { c.Pools[0].Repositories = []string{"labs/web"} },
		`pools[0].repositories: "corp/*"`:     func(c *Config) { c.Pools[0].Repositories = []string{"corp/*"} },
		`pools[0].envs: "dev,prod"`:           func(c *Config) { c.Pools[0].Envs = []string{"dev,prod"} },
		"pools[1]: pools[0] comes first": func(c *Config) {
			c.Pools = []Pool{{Name: "all", Repositories: []string{"acme/*"}}, c.Pools[0]}
		},
	} {
		c := withPools(Pool{Name: "prod", Repositories: infra, Envs: []string{"prod"}})
		edit(c)
		if errs := c.mistakes(); len(errs) != 1 || !strings.HasPrefix(errs[0].Error(), want) {
			t.Errorf("got %v, want %s", errs, want)
		}
	}
}

func TestAProcessReadsOnlyTheCredentialsOfItsPool(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "chant.yaml")
	if err := os.WriteFile(path, []byte(`externalUrl: https://chant.test
database: postgres://chant@db.test/chant
repositories: [acme/infra]
gitlab: {token: t, webhookSecrets: [t]}
pools: [{name: prod, repositories: [acme/infra], envs: [prod]}]
credentials:
  - {repository: acme/infra, env: dev, apply: {env: {KEY: "env:DEV_KEY"}}}
  - {repository: acme/infra, env: prod, apply: {env: {KEY: "env:PROD_KEY"}}}
`), 0o600); err != nil {
		t.Fatal(err)
	}
	for pool, want := range map[string]string{"": "[d ]", "default": "[d ]", "prod": "[ p]", "none": "[ ]"} {
		c, err := Load(ServerSource{Source: Source{Path: path, Environ: []string{"CHANT_POOL=" + pool, "DEV_KEY=d", "PROD_KEY=p"}}})
		if err != nil {
			t.Fatalf("pool %q: %v", pool, err)
		}
		if got := fmt.Sprintf("[%s %s]", c.Credentials[0].Apply.Env["KEY"].Value(), c.Credentials[1].Apply.Env["KEY"].Value()); got != want {
			t.Errorf("pool %q has %s, want %s", pool, got, want)
		}
	}
	_, err := Load(ServerSource{Source: Source{Path: path, Environ: []string{"CHANT_POOL=prod"}}})
	if err == nil || !strings.Contains(err.Error(), "PROD_KEY") || strings.Contains(err.Error(), "DEV_KEY") {
		t.Errorf("without any key, the pool prod gets %v", err)
	}
}

func TestAnEnvironmentThatAPoolMissesByCaseRunsNowhere(t *testing.T) {
	t.Parallel()
	infra := []string{"acme/infra"}
	c := withPools(
		Pool{Name: "vault", Repositories: infra, Envs: []string{"Prod", "live-*", "QA"}},
		Pool{Name: "tests", Repositories: infra, Envs: []string{"qa"}},
		Pool{Name: "rest", Repositories: infra},
	)
	repo, _ := c.Named("acme/infra")
	for env, refused := range map[string]bool{"prod": true, "Live-eu": true, "Qa": true, "Prod": false, "live-EU": false, "qa": false, "dev": false} {
		if err := c.CheckPool(repo, env); (err != nil) != refused {
			t.Errorf("%s: got %v", env, err)
		}
		if refused && c.PoolOf(repo, env) == "vault" {
			t.Errorf("%s reaches the pool vault", env)
		}
	}
}
