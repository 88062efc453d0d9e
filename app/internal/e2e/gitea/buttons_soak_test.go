//go:build soak

package gitea_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAnApplyIsCancelledAndRetriedOnThePages(t *testing.T) {
	t.Parallel()
	u := newPagesUser(t, "alice")
	p, finish := u.proposeSlow()
	sha := u.merges(p, "squash")
	u.green(sha)
	u.status(p.head, "chant/apply", "pending", "not covered")
	u.holds("listens in")
	u.openLatestRun()
	approval := u.post("alice", p, u.copyLine(p, sha))
	if !u.runUntil(func() bool { _, err := os.Stat(filepath.Join(u.example.State, "started")); return err == nil }) {
		u.reacted(p, approval, "+1")
		t.Fatal("the apply did not start")
	}

	// The page of a running apply updates itself.
	u.openLatestRun()
	u.WaitText("2 of 4 applied")
	u.WaitText("terraform_data.migration\tapplying")
	u.shows("terraform_data.worker\tpending", "Cancel apply")
	u.Look("run-applying")
	u.press(`form[action$="/cancel"] button`)
	u.reacted(p, approval, "+1")
	u.status(p.head, "chant/apply", "failure", "cancelled by alice")
	u.WaitText("terraform_data.worker\tnot started")
	u.shows("terraform_data.migration\tfailed")
	u.Look("run-cancelled")

	// The cancelled resource is tainted, so the retry has a new plan.
	finish()
	u.openLatestRun()
	u.press(`form[action$="/retry"] button`)
	u.WaitText("Open the later run")
	u.Follow(".notice a")
	u.shows("Approve this plan")
	u.Look("run-waiting")
	u.says("alice", p, u.copyLine(p, sha))
	u.status(p.head, "chant/apply", "success", "applied")
	u.holds("serves")
	u.Open(u.pages + "/audit")
	u.shows("button cancel", "button retry", "\talice\t")
	u.Look("audit")
}

func TestDriftIsCorrectedOnThePages(t *testing.T) {
	t.Parallel()
	u := newPagesUser(t, "alice")
	p := u.propose("wider", "Serve", u.edits(appTF, "listens in", "serves"))
	u.approved(p)
	u.green(u.merges(p, "squash"))
	state := string(must(os.ReadFile(u.example.StateFile("app")))(t))
	writeFile(t, u.example.State, "app.tfstate", strings.ReplaceAll(state, "serves", "sleeps in"))
	u.sweep()
	u.Open(u.pages)
	u.Click(".by-comment summary")
	u.shows("This plan corrects drift. To approve exactly this plan, comment on #1")

	// The correction outlasts an unrelated merge.
	sha := u.merge(u.propose("notes", "Add notes", map[string]string{"NOTES.md": "notes"}), "squash")
	u.green(sha)
	u.Open(u.pages)
	u.Click(".by-comment summary")
	u.shows("chant approve green-" + sha[:12] + " pr-apply-drift-1")
	u.Look("overview-drift")
	u.openLatestRun()
	u.shows("Drift correction", "terraform_data.service", "sleeps in")
	u.Look("run-drift")
	u.press(".approve button", "Your approval was recorded")
	u.status(sha, "chant/apply", "success", "drift correction")
	u.holds("serves")

	u.Open(u.pages)
	u.shows("in sync", sha[:12], "No open pull requests")
	u.Look("overview-applied")
	u.Follow(`nav a[href="/roots"]`)
	u.shows("up to date", "#1 Serve by bob", "in sync")
	u.Look("roots")
	u.Follow(`a[href$="name=app"]`)
	u.shows("last correction")
	u.Look("root")
}
