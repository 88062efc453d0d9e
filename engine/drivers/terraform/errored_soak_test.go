//go:build soak

package terraform

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/group"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
)

// The disk was full when Terraform wrote the group's joined state, so the state is only in errored.tfstate.
func TestAJoinedStateThatWasWrittenBesideItsPlaceIsGivenBack(t *testing.T) {
	t.Parallel()
	s, g, p, joined := killedOnceApplied(t)
	made, err := os.ReadFile(joined)
	if err == nil {
		err = os.WriteFile(joined, nil, 0o600)
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(s.checkout, layout.ComposeDir, p.Target.Group, layout.ErroredFile), made, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	// The first recovery fails before any member's state is pushed.
	broken := filepath.Join(s.checkout, "roots/app/broken.tf")
	s.write(s.checkout, map[string]string{"roots/app/broken.tf": "{"})
	if _, found, err := g.RecoverGroup(context.Background(), p); err == nil || !found {
		t.Errorf("recovered %v, %v with a broken member", found, err)
	}
	if err := os.Remove(broken); err != nil {
		t.Fatal(err)
	}
	out, found, err := g.RecoverGroup(context.Background(), p)
	if err != nil || !found || statuses(out) != "net applied, app applied" {
		t.Fatalf("recovered %s: %+v, %v, %v", statuses(out), out, found, err)
	}
	s.placed(map[string]string{"net": "net", "app": "app"})
	if _, err := os.Stat(filepath.Join(p.Target.RunDir, layout.ErroredFile)); !os.IsNotExist(err) {
		t.Errorf("the state is left in the run directory: %v", err)
	}
}

// killedOnceApplied returns a group whose server was killed right after the apply, and the path of its joined state.
func killedOnceApplied(t *testing.T) (s *site, g *Grouper, p engine.PlannedGroup, joined string) {
	t.Helper()
	s = newSite(t, groupRoots())
	g = s.grouper()
	p = s.planGroup(g, s.netAndApp())
	killed(t, s.groupServer(p, group.StepApplied, 0))
	return s, g, p, filepath.Join(p.Target.RunDir, "state", "terraform.tfstate")
}
