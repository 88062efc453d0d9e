//go:build soak

package soundness_test

import "testing"

// A second signal stops the server at once. Its step continues, and the next server reads the result.
func TestAnApplyOutlastsAServerThatWasToldToStop(t *testing.T) {
	t.Parallel()
	w := newWorld(t, project{roots: []root{{name: "app", tf: plain("one")}}}, settings{})
	w.start()
	pr := w.propose("two", map[string]string{"roots/app/main.tf": plain("two")})
	w.approved(pr)
	slow := w.tool.at(t, "apply", "start")
	w.green(w.merged(pr, "merge"))
	slow.wait(w.ctx)
	w.terminate(w.server)
	w.server.stop()
	w.start()
	slow.release()
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("app", "two")
	if n := w.tool.runs("apply"); n != 1 {
		t.Errorf("terraform applied %d times", n)
	}
}
