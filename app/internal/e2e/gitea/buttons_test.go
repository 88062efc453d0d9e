//go:build e2e || soak

package gitea_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/chant-bot/chant/app/internal/dev/browsertest"
)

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

// copyLine returns what the copy button puts on the clipboard, which must be the note's line for a green commit.
func (u pagesUser) copyLine(p pull, sha string) string {
	u.t.Helper()
	// Otherwise the button shows "Copied" for two seconds only.
	browsertest.Run(u.Browser, "stopping timers", chromedp.Evaluate[bool](`window.setTimeout = () => 0, true`))
	u.Click(".by-comment summary")
	u.Click(".copy-button")
	u.WaitText("Copied")
	browsertest.Run(u.Browser, "adding a field", chromedp.Evaluate[bool](`document.body.appendChild(document.createElement("textarea")).focus() ?? true`))
	u.Paste()
	pasted := browsertest.Run(u.Browser, "reading the field", chromedp.Value(chromedp.CSS("textarea")))
	if want := u.line(p, "green-"+sha[:12]); pasted != want {
		u.t.Fatalf("pasted %q, want %q", pasted, want)
	}
	return pasted
}
