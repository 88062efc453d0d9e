//go:build soak

package terraform

import (
	"os"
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
