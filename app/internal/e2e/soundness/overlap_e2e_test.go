//go:build e2e || soak

package soundness_test

import "testing"

func TestALaterWaveDoesNotWaitForAnUnrelatedRoot(t *testing.T) {
	t.Parallel()
	s := newSteps(t)
	s.set("hold", "web-1")
	all := s.ship("web-1", "net-1", "app-1")
	s.awaitEvent("end app-1")
	s.release("web-1")
	s.finish(all, "web-1", "net-1", "app-1")
}

// retry approves the replacement of a change's tainted resource, at the commit of the last change.
func (s *steps) retry(failed, last change) {
	s.t.Helper()
	must(s.Forge.As(s.Alice).Comment(failed.Pull, "chant apply"))(s.t)
	must(s.Forge.As(s.Alice).Comment(failed.Pull, s.line(failed.Pull, "green-"+last.commit[:12])))(s.t)
}
