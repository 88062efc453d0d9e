//go:build e2e || soak

package terraform

import (
	"strings"
	"testing"
)

func TestARootsVariablesDoNotOverrideCredentials(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": netRoot})
	s.target.Root.EnvVars = map[string]string{"TF_VAR_cidr": "10.1.0.0/16"}
	d := s.driver()
	if out := s.apply(d, s.plan(d)); text(out.Outputs["cidr"].Value) != `"10.1.0.0/16"` {
		t.Errorf("outputs %v", out.Outputs)
	}
	s.target.Credentials = []string{"TF_VAR_cidr=secret-value"}
	if _, err := d.Plan(t.Context(), s.target, nil); err == nil || !strings.Contains(err.Error(), "TF_VAR_cidr") || strings.Contains(err.Error(), "secret-value") {
		t.Errorf("got %v", err)
	}
}
