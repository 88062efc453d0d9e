//go:build soak

package gitea_test

import "testing"

func TestARevokedApprovalCoversNothing(t *testing.T) {
	t.Parallel()
	w := newJourney(t)
	w.serve()
	p := w.propose("revoked", "Wait", w.edits(appTF, "listens in", "waits in"))
	w.approved(p)
	w.says("alice", p, "chant revoke")
	w.noted(p, "waits for 1 approval")
	sha := w.merges(p, "squash")
	w.green(sha)
	w.status(p.head, "chant/apply", "pending", "not covered")
	w.holds("listens in")
	w.says("alice", p, w.line(p, "green-"+sha[:12]))
	w.status(p.head, "chant/apply", "success", "applied")
	w.holds("waits in")
}
