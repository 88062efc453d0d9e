//go:build e2e || soak

package terraform

import (
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
)

func TestAzurePlansRegisterNothingUnlessSomeoneChose(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ env, code, want string }{
		{"ARM_CLIENT_ID=c", "", "ARM_RESOURCE_PROVIDER_REGISTRATIONS=none"},
		{"ARM_CLIENT_ID=c ARM_RESOURCE_PROVIDER_REGISTRATIONS=core", "", ""},
		{"ARM_CLIENT_ID=c ARM_SKIP_PROVIDER_REGISTRATION=true", "", ""},
		{"ARM_CLIENT_ID=c", "provider azurerm { skip_provider_registration = true }", ""},
		{"AWS_REGION=r", "", ""},
	} {
		s := newSite(t, map[string]string{"roots/net/main.tf": backend + tt.code})
		s.target.Credentials, s.target.OtherIdentity = strings.Fields(tt.env), true
		w, err := s.driver().opener.OpenFor(t.Context(), engine.Planned{Target: s.target}, false, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := w.Planner.ReadOnlyEnv(); !slices.Equal(got, strings.Fields(tt.want)) {
			t.Errorf("%+v: got %q", tt, got)
		}
		w.Close()
	}
}
