//go:build e2e || soak

package terraform

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/group"
)

// pausedGroup is a site whose apply waits in app, after net has finished. resume lets it end.
func pausedGroup(t *testing.T) (s *site, resume func()) {
	t.Helper()
	s = newSite(t, nil)
	ready := s.fifo("ready")
	goOn := s.fifo("go-on")
	files := waitingGroup(ready, goOn, "true")
	if binary, _ := tool(); filepath.Base(binary) == "tofu" { // it writes a state only when something ends after 20 seconds
		files["roots/net/slow.tf"] = "resource \"terraform_data\" \"slow\" {\nprovisioner \"local-exec\" {\nworking_dir = path.module\ncommand = \"sleep 21\"\n}\n}\n"
	}
	s.write(s.checkout, files)
	return s, func() {
		await(t, ready)
		if err := os.WriteFile(goOn, []byte("\n"), 0); err != nil {
			t.Error(err)
		}
	}
}

func TestAFinishedMemberIsStoredWhileItsGroupApplies(t *testing.T) {
	t.Parallel()
	s, resume := pausedGroup(t)
	g := s.grouper(func(c *Config) { c.Pool = exec.NewPool(1) })
	g.CheckpointEvery = 50 * time.Millisecond
	stored := false
	g.AfterStep = func(step string) {
		if step == group.StepCheckpoint && !stored && strings.Contains(s.stateOr("net"), `"name": "net"`) {
			stored = true
			resume()
		}
	}
	target := s.netAndApp()
	if out := s.applyGroup(g, s.planGroup(g, target)); statuses(out) != "net applied, app applied" || !stored {
		t.Errorf("%s, with a checkpoint of net: %t", statuses(out), stored)
	}
	s.placed(map[string]string{"net": "net", "app": "app", "waits": "app"})
	if p := s.alone(target.Members[0], `{}`); !p.NoChanges {
		t.Errorf("net alone: %v", entries(p))
	}
}
