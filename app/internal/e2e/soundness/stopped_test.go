//go:build e2e || soak

package soundness_test

import (
	"fmt"

	"github.com/chant-bot/chant/forges/forgetest"
)

// patient is a root that makes its resource and fails as long as a file is missing.
func patient(value, file string) string {
	return header + fmt.Sprintf(`resource "terraform_data" "service" {
  input = %q
  lifecycle {
    postcondition {
      condition     = fileexists(self.output == "" ? "" : %q)
      error_message = "not yet"
    }
  }
}
`, value, file)
}

// failedAtItsGate merges files without an approval, approves the green commit at its
// own gate, op, and waits until the apply failed at a member.
func failedAtItsGate(w *world, member string, files map[string]string) (pr *forgetest.Pull, op string) {
	w.t.Helper()
	pr = w.propose("two", files)
	w.awaitStatus(pr.Head(), "chant/plan", "success", "planned: ")
	merge := w.merged(pr, "merge")
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "not covered")
	op = "green-" + merge[:12]
	must(w.Forge.As(w.Alice).Comment(pr, w.line(pr, op)))(w.t)
	w.awaitStatus(pr.Head(), "chant/apply", "failure", member)
	return pr, op
}

// revoked has bob take back what was approved at a gate.
func (w *world) revoked(pr *forgetest.Pull, op string) {
	w.t.Helper()
	w.awaitReaction(must(w.Forge.As(w.Bob).Comment(pr, "chant revoke "+op+" pr-apply"))(w.t), "+1")
}
