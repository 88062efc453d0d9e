//go:build soak

package terraform

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/backends"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestOpenTofuTakesOverAStateOnlyWhenAsked(t *testing.T) {
	testenv.OnPath(t, "tofu")
	s := newSite(t, map[string]string{"roots/net/main.tf": backend + `resource "null_resource" "a" {}`})
	driver := func(binary, named string) *Driver {
		return s.driver(func(c *Config) { c.Binary, c.ProjectBinary, c.Mirror = binary, named, testenv.Providers(t) })
	}
	ship := func(d *Driver) {
		t.Helper()
		target := s.fresh(d)
		target.RunDir = shortDir(t)
		p, err := d.Plan(t.Context(), target, nil)
		if err != nil {
			t.Fatal(err)
		}
		s.apply(d, p)
	}
	ship(driver(testenv.Terraform(t, "1.15"), ""))
	byDefault := driver("tofu", "terraform") // as for a project without the setting
	if _, err := byDefault.Plan(t.Context(), s.fresh(byDefault), nil); err == nil || !strings.Contains(err.Error(), "would move it to OpenTofu") {
		t.Errorf("with tofu as the default: %v", err)
	}
	ship(driver("tofu", "tofu"))
	if state, err := os.ReadFile(s.statePath("net")); err != nil || !strings.Contains(string(state), backends.TofuHost) {
		t.Fatalf("the state did not move: %v\n%s", err, state)
	}
	ship(byDefault)
}

// terraform console takes no state lock in version 1.15.
func TestAGroupLocksItsStatesWithNewerTerraform(t *testing.T) {
	t.Parallel()
	newer := func(c *Config) { c.Binary = testenv.Terraform(t, "1.15") }
	groupMeetsALock(t, newer)

	// A second prompt can hang, and app has two variables without a default.
	s := newSite(t, groupRoots())
	g := s.grouper(newer)
	p := s.planGroup(g, s.netAndApp())
	if out := s.applyGroup(g, p); statuses(out) != "net applied, app applied" {
		t.Fatalf("%s: %s", statuses(out), out.Error)
	}
	logs, err := filepath.Glob(filepath.Join(p.Target.RunDir, "members", "*", "hold", "*", "stdout"))
	if len(logs) != 2 {
		t.Fatalf("want the output of two locks, got %q, %v", logs, err)
	}
	for _, log := range logs {
		if output, err := os.ReadFile(log); strings.Count(string(output), "Enter a value") != 1 {
			t.Errorf("want one prompt, got %q, %v", output, err)
		}
	}
}
