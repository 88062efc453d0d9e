//go:build e2e || soak

package terraform

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
)

func TestCancelledGroupPlanDoesNotFallBack(t *testing.T) {
	t.Parallel()
	s := newSite(t, groupRoots())
	cause := engine.Tell(errors.New("cancelled by a test"))
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	p, err := s.grouper().PlanGroup(ctx, s.netAndApp(), func(string) { cancel(cause) })
	if !errors.Is(err, cause) || len(p.Fallbacks) > 0 {
		t.Errorf("fallbacks %+v, error %v", p.Fallbacks, err)
	}
}

func TestApplyOfKilledServerCanBeInterrupted(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil)
	ready := s.fifo("ready")
	s.write(s.checkout, map[string]string{"roots/net/main.tf": waitingRoot(ready, s.fifo("go-on"))})
	d := s.driver()
	p := s.plan(d)
	server := s.startServer(p)
	await(t, ready)
	if err := errors.Join(server.Process.Kill(), exec.Interrupt(filepath.Join(p.Target.RunDir, layout.ApplyDir))); err != nil {
		t.Fatal(err)
	}
	_ = server.Wait()
	if out, found, err := d.Recover(t.Context(), p); err != nil || !found || out.Unknown || out.Error == "" {
		t.Errorf("recovered %+v, %v, %v", out, found, err)
	}
	if state, err := os.ReadFile(s.statePath("net")); err != nil || !strings.Contains(string(state), "tainted") {
		t.Errorf("the state is %q, %v", state, err)
	}
}
