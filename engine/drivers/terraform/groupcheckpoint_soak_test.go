//go:build soak

package terraform

import (
	"testing"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/group"
)

func TestARecoveryReplacesACheckpoint(t *testing.T) {
	t.Parallel()
	s, resume := pausedGroup(t)
	g := s.grouper()
	p := s.planGroup(g, s.netAndApp())
	killed(t, s.groupServer(p, group.StepCheckpoint, 0))
	resume()
	out, found, err := g.RecoverGroup(t.Context(), p)
	if err != nil || !found || statuses(out) != "net applied, app applied" {
		t.Errorf("recovered %s: %+v, %v, %v", statuses(out), out, found, err)
	}
	s.placed(map[string]string{"net": "net", "app": "app", "waits": "app"})
}
