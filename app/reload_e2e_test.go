//go:build e2e || soak

package app_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestAReloadDuringAnApply(t *testing.T) {
	t.Parallel()
	const (
		oneApproval  = "rules: [{name: floor, contact: platform, minApprovals: 1}]\n"
		twoApprovals = "rules: [{name: floor, contact: platform, minApprovals: 2}]\n"
	)
	key := func(value string) string {
		return "credentials: [{repository: acme/infra, env: prod, apply: {env: {KEY: " + value + "}}}]\n"
	}
	t.Run("a stricter rule holds for its next step", func(t *testing.T) {
		t.Parallel()
		reloadDuringApply(t, oneApproval, twoApprovals, func(w *world, pr *forgetest.Pull) {
			w.awaitStatus(pr.Head(), "chant/apply", "pending", "")
			w.awaitText("The server's rule `floor` requires 2 approvals")
			w.holds("app", "service", "listens in 10.0.0.0/16")
		})
	})
	if !testenv.Soak {
		return
	}
	t.Run("it ends without the rule that it began under, and with rotated credentials", func(t *testing.T) {
		t.Parallel()
		reloadDuringApply(t, oneApproval+key("revoked-key"), key("rotated-key"), func(w *world, pr *forgetest.Pull) {
			w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
			w.holds("app", "service", "serves 10.0.0.0/16")
			if n := w.completed("apply"); n != 1 {
				t.Errorf("it took %d applies", n)
			}
		})
	})
}

// reloadDuringApply reloads twice while the first of two roots applies, and calls ended once that apply is allowed to
// finish.
func reloadDuringApply(t *testing.T, before, after string, ended func(*world, *forgetest.Pull)) {
	t.Helper()
	w, cloud, tune := newCloudWorld(t)
	with := func(more string) tuning {
		return tuning{text: func(text string) string { return tune.text(text) + more }}
	}
	defer w.serveTuned(with(before))()
	here, on := w.pause(cloud, "slow")
	const checksKey = "resource \"terraform_data\" \"key\" {\n  provisioner \"local-exec\" {\n    command = \"test $KEY = rotated-key\"\n  }\n}\n"
	pr := w.proposeFiles("both", map[string]string{
		"roots/net/targets.tf": inCloud(cloud) + "resource \"probe_target\" \"slow\" {\n  name = \"slow\"\n}\n",
		"roots/app/main.tf":    strings.ReplaceAll(w.main("roots/app/main.tf"), "listens in", "serves") + checksKey,
	})
	w.approved(pr, "pr-1")
	w.green(w.merge(pr))
	w.watch.Busy = true
	w.reached(here)
	for range 2 {
		must(t)(nil, w.server.Swap(w.ctx, w.tuned(with(after))))
	}
	other := w.proposeFiles("other", map[string]string{"roots/app/more.tf": "resource \"terraform_data\" \"more\" {}\n"})
	w.awaitStatus(other.Head(), "chant/plan", "success", "planned")
	must(t)(on.WriteString("on\n"))
	w.watch.Busy = false
	ended(w, pr)
	if !made(cloud, "slow") {
		t.Error("the running step was broken off")
	}
}
