//go:build e2e || soak

package soundness_test

import (
	"strings"
	"testing"
)

// reader is a root that stores what it reads from another one.
const reader = header + `variable "from" { type = string }
resource "terraform_data" "service" {
  input = "reads ${var.from}"
}
`

func readsFrom(stack string) object {
	return object{"from": object{"stackOutput": object{"stack": stack, "name": "value"}}}
}

// A root whose input has changed since its plan is held back, planned again with the current value, and waits at its
// round's gate.
func TestAReaderAppliesNoPlanMadeWithAnotherValue(t *testing.T) {
	t.Parallel()
	w := newWorld(t, project{roots: []root{{name: "net", tf: plain("one")}, {name: "app", tf: reader, vars: readsFrom("net")}}}, settings{})
	w.start()
	w.round("never applied before", "two", "")
	w.round("applied as another value", "three", "reads two")
}

// round changes net; app follows only once its own plan was approved.
func (w *world) round(how, value, standing string) {
	w.t.Helper()
	w.t.Logf("the upstream was %s", how)
	pr := w.propose(value, map[string]string{
		"roots/net/main.tf": plain(value), "roots/app/main.tf": reader + "# " + value + "\n",
	})
	w.approved(pr)
	merge := w.merged(pr, "merge")
	w.green(merge)
	line := w.line(pr, "green-"+merge[:12])
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "waits: 1 root held back, approval at pr-apply-round-2")
	if got, _ := w.Applied("net", "service"); got != value {
		w.t.Fatalf("net holds %q, want %q\n%s", got, value, w.shown())
	}
	if got, _ := w.Applied("app", "service"); got != standing {
		w.t.Fatalf("app holds %q though nobody approved what it reads, want %q", got, standing)
	}
	if !strings.Contains(line, " pr-apply-round-2 ") {
		w.t.Errorf("the line to approve the round is %q", line)
	}
	w.awaitNote(pr, "`app`\n\n```diff\n") // the note shows the approver the plan
	must(w.Forge.As(w.Alice).Comment(pr, line))(w.t)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.awaitNote(pr, "**Round 2** at `pr-apply-round-2`, applied")
	if got, _ := w.Applied("app", "service"); got != "reads "+value {
		w.t.Fatalf("app holds %q", got)
	}
}

// An approval that became invalid before the apply covers nothing.
func TestAnApprovalThatFellBeforeTheApplyCoversNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneRoot(), settings{})
	w.start()
	pr := w.propose("two", tf("app", plain("two")))
	w.approved(pr)
	merge := w.merged(pr, "merge")
	w.Repo.SetPermission(w.Alice, "read")
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "not covered")
	w.holds("app", "")
	w.Repo.SetPermission(w.Alice, "admin")
	must(w.Forge.As(w.Alice).Comment(pr, "chant apply"))(t)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
}
