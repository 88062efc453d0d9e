//go:build soak

package terraform

import (
	"context"
	"testing"
)

func TestCancelledGroupApplyStoresStatesAndReleasesLocks(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil)
	ready, goOn := s.fifo("ready"), s.fifo("go-on")
	s.write(s.checkout, waitingGroup(ready, goOn, "true"))
	g := s.grouper(func(c *Config) { c.LockTimeout = 1 })
	p := s.planGroup(g, s.netAndApp())
	ctx, cancel := context.WithCancel(t.Context())
	go func() { await(t, ready); cancel() }()
	out, err := g.ApplyGroup(ctx, p, s.lines.add)
	if err != nil || out.Unknown || out.Fault != nil || statuses(out) != "net applied, app partial" {
		t.Fatalf("%s: %+v, %v", statuses(out), out, err)
	}
	s.placed(map[string]string{"net": "net", "app": "app", "waits": "app"})
	s.write(s.checkout, groupRoots())
	if out := s.applyGroup(g, s.planGroup(g, s.netAndApp())); out.Error != "" {
		t.Errorf("the next apply failed: %s", out.Error)
	}
}
