//go:build soak

package gitea_test

import (
	"fmt"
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

// slowResources has one resource that creates the file started, and is not finished until the file finish exists.
const slowResources = `resource "terraform_data" "database_with_a_rather_long_name_that_must_wrap_on_a_phone" {}

resource "terraform_data" "migration" {
  depends_on = [terraform_data.database_with_a_rather_long_name_that_must_wrap_on_a_phone]
  provisioner "local-exec" {
    command = "cd %s; touch started; until test -e finish; do sleep 0.1; done"
  }
}

resource "terraform_data" "worker" {
  depends_on = [terraform_data.migration]
}
`

// proposeSlow opens a pull request whose apply cannot end before finish is called.
func (u pagesUser) proposeSlow() (_ pull, finish func()) {
	u.t.Helper()
	finish = func() { writeFile(u.t, u.example.State, "finish", "") }
	u.t.Cleanup(finish)
	files := u.edits(appTF, "listens in", "serves")
	files["roots/app/slow.tf"] = fmt.Sprintf(slowResources, u.example.State)
	return u.propose("database", "Add a <b>database</b> and its worker", files), finish
}

func TestAPlanIsReadAndApprovedOnThePages(t *testing.T) {
	t.Parallel()
	u := newPagesUser(t, "alice")
	p, finish := u.proposeSlow()
	finish()
	const title = "#1 Add a <b>database</b> and its worker"
	u.Open(u.pages)
	u.shows(title, "bob", u.repo, "Plan again")
	u.Look("overview")
	u.Follow(`a[href="/plans/1"]`)
	u.Click(".by-comment summary")
	u.shows(u.line(p, p.op()), "runs code terraform_data.migration")
	u.Look("plan")
	u.Follow(`a[href^="/logs/"]`)
	u.WaitText("app: plan") // output is stored after its job, and the page follows it
	u.Look("log")
	u.Open(u.pages)
	u.press(`form[action="/pulls/1/retry"] button`, "Retry requested")
	u.Open(u.pages + "/plans/2")
	u.shows("Plan of #1")

	u.Open(u.pages + "/gates?q=%231")
	u.Click(".by-comment summary")
	u.shows(u.line(p, p.op()), "Review and approve")
	u.Look("gates")
	u.Follow(`.gate a[href^="/plans/"]`)
	u.press(".approve button", "Your approval was recorded")
	sha := u.merges(p, "squash")
	u.green(sha)
	u.status(p.head, "chant/apply", "success", "applied")
	u.holds("serves")

	u.Open(u.pages)
	u.shows(sha[:12], "No open pull requests")
	u.Follow(`nav a[href="/roots"]`)
	u.shows("up to date", title+" by bob")
	u.Follow(`a[href$="name=app"]`)
	u.Follow(`a[href$="q=terraform_data.worker"]`)
	u.shows(title, "\talice")
	if strings.Contains(u.Text(), "terraform_data.service") {
		t.Errorf("the history of one resource has another:\n%s", u.Text())
	}
	u.Follow(`nav a[href="/runs"]`)
	u.shows(title + " by bob")
	u.Look("runs")
	u.Open(u.pages + "/deliveries")
	u.Look("deliveries")
}
