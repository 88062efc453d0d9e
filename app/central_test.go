//go:build e2e || soak

package app

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/store"
)

// unwired returns the current service of a server that has only a database.
func unwired(c *config.Config, forges connections, db *store.DB) *service {
	s := &service{Server: &Server{db: db, log: slog.New(slog.DiscardHandler)}, config: c, forges: forges}
	s.current.Store(s)
	return s
}

func withRules(t *testing.T, rules string) *config.Config {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "chant.yaml")
	text := "externalUrl: http://chant.test\nrepositories: [acme/infra]\nisolation: none\nterraform: /bin/true\nstateDir: " + dir + "\nrules: [" + rules + "]\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return forgetest.Must(config.Load(config.ServerSource{Source: config.Source{Path: file}}))
}

func TestNoProcessRunsWithoutItsRules(t *testing.T) {
	t.Parallel()
	t.Run("a broken policy stops the start", func(t *testing.T) {
		t.Parallel()
		testenv.Program(t, "conftest")
		for rego, want := range map[string]string{
			"package main\ndeny contains \"no\" if input.x\n":  "",
			"package main\ndeny contains if {\n":               "DIR/a.rego:",
			"package other\ndeny contains \"no\" if input.x\n": `add "--all-namespaces" to policy.args`,
		} {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "a.rego"), []byte(rego), 0o600); err != nil {
				t.Fatal(err)
			}
			_, _, err := preflight(t.Context(), withRules(t, "{name: a, contact: b, warnOnly: true, policy: {dir: "+dir+"}}"), nil)
			named := err != nil && strings.Contains(err.Error(), "rules[0].policy: "+dir) && strings.Contains(err.Error(), strings.Replace(want, "DIR", dir, 1))
			if want == "" && err != nil || want != "" && !named {
				t.Errorf("%q: got %v, want %q", rego, err, want)
			}
		}
	})
	t.Run("a worker that lacks a rule gets no credentials to apply", func(t *testing.T) {
		t.Parallel()
		const rule = "{name: a, contact: b, minApprovals: 2}"
		c := withRules(t, rule)
		server := unwired(c, nil, forgetest.Must(store.Open(t.Context(), c.DataSource())))
		defer server.db.Close()
		if err := server.announceRules(t.Context()); err != nil {
			t.Fatal(err)
		}
		open := func(rules string, kind stage.CredentialKind) error {
			unlisted := func(repo engine.Repo) (engine.Repo, bool) { return repo, false }
			own := unwired(withRules(t, rules), nil, server.db)
			worker := rootCredentials{configuredCredentials: configuredCredentials{config: own.config, listedAs: unlisted}, server: own.Server}
			_, _, err := worker.Open(t.Context(), stage.Access{Env: "prod", Kind: kind})
			return err
		}
		if err := open("", stage.ForApply); err == nil || !strings.Contains(err.Error(), "other rules") {
			t.Errorf("without the rule: %v", err)
		}
		if same, plan := open(rule, stage.ForApply), open("", stage.ForPlan); same != nil || plan != nil {
			t.Errorf("with the rule: %v; for a plan: %v", same, plan)
		}
	})
}
