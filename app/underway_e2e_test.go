//go:build e2e || soak

package app_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

// A plan that is made during an apply sees a replacement half done, which nobody has approved.
func TestAPlanDuringAnApplyAsksForNoNewApproval(t *testing.T) {
	t.Parallel()
	t.Run("applied", func(t *testing.T) {
		t.Parallel()
		planDuringApply(t, "", func(w *world, open *forgetest.Pull) {
			w.awaitText("chant plan for `prod`: approved by `alice`")
			if n := strings.Count(w.notes(), "@alice: plan"); n != 3 {
				t.Errorf("the approver was called %d times to three pull requests", n)
			}
			for _, s := range w.Repo.AllStatuses(open.Head()) {
				if strings.Contains(s.Description, "new approval") {
					t.Errorf("%s said %q", s.Context, s.Description)
				}
			}
		})
	})
	if !testenv.Soak {
		return
	}
	t.Run("failed", func(t *testing.T) {
		t.Parallel()
		planDuringApply(t, "before create", func(w *world, open *forgetest.Pull) {
			w.awaitStatus(open.Head(), "chant/plan", "success", "needs a new approval")
		})
	})
}

// planDuringApply plans an approved pull request between the two halves of another's replacement, and calls
// ended once the second half may run.
func planDuringApply(t *testing.T, failure string, ended func(w *world, open *forgetest.Pull)) {
	t.Helper()
	w, cloud, tune := newCloudWorld(t)
	w.edit("chant.workspace.json", `"applyOnMerge": true`, `"applyOnMerge": true, "approvers": ["`+w.principal()+`"]`)
	defer w.serveTuned(tune)()
	ofKind := func(kind string) map[string]string {
		return map[string]string{"roots/app/targets.tf": inCloud(cloud) + fmt.Sprintf("resource \"probe_target\" \"slow\" {\n  name = \"slow\"\n  kind = %q\n}\n", kind)}
	}
	created := w.proposeFiles("created", ofKind("small"))
	w.approved(created, "pr-1")
	w.green(w.merge(created))
	w.awaitStatus(created.Head(), "chant/apply", "success", "applied")

	here, on := w.pause(cloud, "slow")
	must(t)(nil, os.WriteFile(filepath.Join(cloud, "slow.fails"), []byte(failure), 0o600))
	replaced := w.proposeFiles("replaced", ofKind("large"))
	w.approved(replaced, "pr-2")
	open := w.proposeFiles("open", map[string]string{"roots/app/more.tf": "resource \"terraform_data\" \"more\" {}\n"})
	w.approved(open, "pr-3")
	w.green(w.merge(replaced))
	w.watch.Busy = true
	w.reached(here)
	must(t)(on.WriteString("on\n"))
	w.reached(here)
	w.said(open, "chant plan")
	w.await("a plan of the half-done root", func() bool { return strings.Contains(w.notes(), "`probe_target.slow` in `app`: new, a create") })
	if notes := w.notes(); !strings.Contains(notes, "An apply is changing `app`") || strings.Contains(notes, "does not count") {
		t.Error(notes)
	}
	must(t)(on.WriteString("on\n"))
	w.watch.Busy = false
	ended(w, open)
}
