//go:build e2e || soak

package terraform

import (
	"fmt"
	"testing"

	"github.com/chant-bot/chant/engine"
)

func TestStaleOutputsOfAGroupMember(t *testing.T) {
	t.Parallel()
	files := groupRoots()
	files["roots/app/read.tf"] = "module \"r\" {\n  source = \"./r\"\n  for_each = {\"a]\" = 1}\n}\n"
	s := newSite(t, files)
	s.write(s.checkout, map[string]string{"roots/app/r/main.tf": fmt.Sprintf(
		"data \"terraform_remote_state\" \"s\" {\n  backend = \"local\"\n  config = {path = %q}\n  defaults = {unset = toset([2, 1])}\n}\n", s.statePath("other"))})
	store := func(id string) {
		s.write(s.state, map[string]string{"other.tfstate": `{"version":4,"lineage":"l","outputs":{"same":{"value":"x","type":"string"},"id":{"value":` + id + `,"type":"number"}}}`})
	}
	store("9007199254740992")
	group := s.netAndApp()
	p := s.planGroup(s.grouper(), group)
	store("9007199254740993") // equal as a float64
	for i, want := range []string{"[]", "[{module.r.data.terraform_remote_state.s id}]"} {
		stale, err := s.driver().StaleOutputs(t.Context(), engine.StateCheck{
			Plan: engine.Planned{File: p.File}, Position: i + 1,
			Target: func() (engine.Target, error) { return group.Members[i].Target, nil },
		})
		if got := fmt.Sprint(stale); err != nil || got != want {
			t.Errorf("member %d: got %s, %v, want %s", i+1, got, err, want)
		}
	}
}
