//go:build soak

package terraform

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

func TestAReplacementHasTheComputedValuesOfItsSchema(t *testing.T) {
	const (
		backend = "terraform {\n  backend \"local\" {}\n}\n"
		want    = `{"b64_std":true,"b64_url":true,"dec":true,"hex":true}`
	)
	code := func(length string) string { return `resource "random_id" "r" { byte_length = ` + length + " }\n" }
	computed := func(e *plans.Evidence) (masks string) {
		for _, r := range e.Resources {
			if !r.Computed.IsAbsent() {
				masks += r.Computed.String()
			}
		}
		return masks
	}
	alone := func(t *testing.T, s *site, prefix string) {
		t.Helper()
		d := s.driver(func(c *Config) {
			c.Mirror = testenv.Providers(t)
			c.CacheDir = shortDir(t)
		})
		d.opener.Providers.SmallSchema = 0
		created := s.plan(d)
		s.apply(d, created)
		s.write(s.checkout, map[string]string{"roots/net/main.tf": prefix + code("8")})
		if got := computed(s.replan(d).Evidence); got != want || computed(created.Evidence) != "" {
			t.Errorf("the replacement has %q, and the create %q", got, computed(created.Evidence))
		}
	}
	t.Run("a root", func(t *testing.T) {
		alone(t, newSite(t, map[string]string{"roots/net/main.tf": backend + code("4")}), backend)
	})
	t.Run("a unit", func(t *testing.T) {
		alone(t, newUnit(t, map[string]string{unitConfig: includeRoot + `terraform { source = "." }`, "roots/net/main.tf": code("4")}), "")
	})
	t.Run("a group", func(t *testing.T) {
		s := newSite(t, map[string]string{"roots/net/main.tf": backend + code("4"), "roots/app/main.tf": backend + code("4")})
		target := engine.GroupTarget{Group: "g1", RunDir: shortDir(t), Members: []engine.GroupMember{s.member("net", ""), s.member("app", "")}}
		g := s.grouper(func(c *Config) { c.Mirror = testenv.Providers(t) })
		s.applyGroup(g, s.planGroup(g, target))
		s.write(s.checkout, map[string]string{"roots/app/main.tf": backend + code("8")})
		target.RunDir = shortDir(t)
		var got []string
		for _, m := range s.planGroup(g, target).Members {
			got = append(got, m.Member+computed(m.Evidence))
		}
		if strings.Join(got, " ") != "net app"+want {
			t.Errorf("got %q", got)
		}
	})
}
