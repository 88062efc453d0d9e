//go:build e2e

package gitea_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/chant-bot/chant/app/internal/browsertest"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// slowResources has one resource that is not finished until a file exists.
const slowResources = `resource "terraform_data" "database_with_a_rather_long_name_that_must_wrap_on_a_phone" {}

resource "terraform_data" "migration" {
  depends_on = [terraform_data.database_with_a_rather_long_name_that_must_wrap_on_a_phone]
  provisioner "local-exec" {
    command = "until test -e %s; do sleep 0.1; done"
  }
}

resource "terraform_data" "worker" {
  depends_on = [terraform_data.migration]
}
`

// pagesUser is alice in a browser.
type pagesUser struct {
	journey
	*browsertest.Browser

	pages string
}

func TestPagesInABrowser(t *testing.T) {
	w := newJourney(t)
	u := pagesUser{w, browsertest.Start(t), w.serveWithSignIn()}
	finish := filepath.Join(w.dir, "state", "finish")
	t.Cleanup(func() { _ = os.WriteFile(finish, nil, 0o600) })
	files := w.edits(appTF, "listens in", "serves")
	files["roots/app/slow.tf"] = fmt.Sprintf(slowResources, finish)
	p := w.propose("database", "Add a <b>database</b> and its worker", files)
	w.status(p.head, "chant/plan", "success", "")

	u.signIn()
	u.seesPullRequest(p)
	sha := w.merges(p, "squash")
	w.green(sha)
	w.status(p.head, "chant/apply", "pending", "not covered")
	u.openLatestRun()
	u.approveFromPage(p)
	u.cancelApply(p)

	if err := os.WriteFile(finish, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	u.pressAfterLosingWrite()
	u.retryStillWaits() // the cancelled resource is tainted, so the plan is a new one
	u.approveFromPage(p)
	w.status(p.head, "chant/apply", "success", "applied")
	u.Open(u.pages + "/audit")
	u.shows("button cancel", "button retry", ":alice", "refused")
	u.Look("audit")
	u.Open(u.pages + "/deliveries")
	u.Look("deliveries")
	u.approvePlanByButton()
	sha = u.correctDriftByButton()
	u.seesWhoApproved()

	u.Follow(".account button")
	u.shows("Sign in with")
	w.as(giteatest.Admin, "DELETE", "collaborators/alice", nil, nil)
	u.joinTeam("issues", object{"repo.issues": "write"})
	u.Follow("a.primary")
	u.WaitText("does not have read access")
	u.Look("no-access")
	u.joinTeam("readers", object{"repo.code": "read", "repo.pulls": "read"})
	u.shows("Apply of acme/infra") // the session has survived a restart
	giteatest.Eventually(t, "the drift check", func() bool { u.Open(u.pages); return strings.Contains(u.Text(), "in sync") })
	u.shows(sha[:12], "No open pull requests")
	u.Look("overview-applied")
}

func (u pagesUser) approvePlanByButton() {
	p := u.propose("answers", "Answer requests", u.edits(appTF, "serves", "answers in"))
	u.status(p.head, "chant/plan", "success", "")
	giteatest.Eventually(u.t, "the gate", func() bool { u.Open(u.pages + "/gates?q=%232"); return strings.Contains(u.Text(), "review the plan") })
	u.Follow(`.gate a[href^="/plans/"]`)
	u.Follow(".approve button")
	u.shows("Your approval was recorded")
	u.green(u.merges(p, "squash"))
	u.status(p.head, "chant/apply", "success", "applied")
	u.holds("answers in")
}

// correctDriftByButton returns the commit of an unrelated merge, which the correction must outlast.
func (u pagesUser) correctDriftByButton() string {
	file := u.example.StateFile("app")
	if err := os.WriteFile(file, []byte(strings.ReplaceAll(string(must(os.ReadFile(file))(u.t)), "answers in", "sleeps in")), 0o600); err != nil {
		u.t.Fatal(err)
	}
	u.settings["drift"] = object{"interval": "1h"}
	u.stop()
	u.serve(never)
	awaitGate := func(text string) {
		giteatest.Eventually(u.t, text, func() bool { u.Open(u.pages); return strings.Contains(u.Text(), text) })
	}
	awaitGate("This plan corrects drift. To approve exactly this plan, comment on #2")
	p := u.propose("notes", "Add notes", map[string]string{"NOTES.md": "notes"})
	u.status(p.head, "chant/plan", "success", "")
	sha := u.merge(p, "squash")
	u.green(sha)
	awaitGate("chant approve green-" + sha[:12] + " pr-apply-drift-1")
	u.Look("overview-drift")
	u.openLatestRun()
	u.shows("Drift correction", "terraform_data.service", "sleeps in")
	u.Look("run-drift")
	u.Follow(".approve button")
	u.shows("Your approval was recorded")
	u.status(sha, "chant/apply", "success", "drift correction")
	u.holds("answers in")
	return sha
}

func (u pagesUser) seesWhoApproved() {
	u.Follow(`nav a[href="/roots"]`)
	u.shows("up to date", "#2 Answer requests by bob", "in sync")
	u.Look("roots")
	u.Follow(`a[href$="name=app"]`)
	u.shows("last correction")
	u.Look("root")
	u.Follow(`a[href$="q=terraform_data.worker"]`)
	u.shows("#1 Add a <b>database</b> and its worker", ":alice")
	if strings.Contains(u.Text(), "terraform_data.service") {
		u.t.Errorf("the history of one resource has another:\n%s", u.Text())
	}
	u.Follow(`nav a[href="/runs"]`)
	u.shows("#2 Answer requests by bob")
	u.Look("runs")
}

// joinTeam adds alice to a team with a permission per unit, and opens a run.
func (u pagesUser) joinTeam(name string, units object) {
	var team struct{ ID int }
	u.Do(u.t, giteatest.Admin, "POST", "orgs/acme/teams", object{"name": name, "units_map": units, "includes_all_repositories": true}, &team)
	u.Do(u.t, giteatest.Admin, "PUT", fmt.Sprintf("teams/%d/members/alice", team.ID), nil, nil)
	u.stop()
	u.serve(never) // forgets the permission, which otherwise takes a minute
	u.Open(u.pages + "/runs/1")
}

// serveWithSignIn restarts the server with an OAuth application, and returns its address.
func (w journey) serveWithSignIn() string {
	listener := must(new(net.ListenConfig).Listen(w.t.Context(), "tcp", "127.0.0.1:0"))(w.t)
	address := listener.Addr().String()
	var client struct {
		ID     string `json:"client_id"`
		Secret string `json:"client_secret"`
	}
	w.Do(w.t, giteatest.Admin, "POST", "user/applications/oauth2", object{
		"name": "chant", "redirect_uris": []string{"http://" + address + "/auth/callback"}, "confidential_client": true,
	}, &client)
	w.settings = object{"listen": address, "externalUrl": "http://" + address, "forgejo": object{
		"token": w.token, "webhookSecrets": []string{hookSecret}, "webUrl": w.URL, "clientId": client.ID, "clientSecret": client.Secret,
	}}
	w.stop()
	_ = listener.Close()
	w.serve(never)
	return "http://" + address
}

func (u pagesUser) shows(texts ...string) {
	u.t.Helper()
	page := u.Text()
	for _, text := range texts {
		if !strings.Contains(page, text) {
			u.t.Fatalf("%s does not show %q:\n%s", u.Browser.URL(), text, page)
		}
	}
}

func (u pagesUser) signIn() {
	u.Open(u.pages)
	u.Look("sign-in")
	u.Follow("a.primary")
	u.Fill("#user_name", "alice")
	u.Fill("#password", "secret-secret")
	u.Follow("form button.primary")
	u.Follow("#authorize-app")
	u.WaitText("Sign out")
}

func (u pagesUser) seesPullRequest(p pull) {
	giteatest.Eventually(u.t, "the plan on the overview", func() bool { u.Open(u.pages); return strings.Contains(u.Text(), "Plan again") })
	u.shows("#1 Add a <b>database</b> and its worker", "bob", "acme/infra")
	u.Look("overview")
	u.Follow(`a[href="/plans/1"]`)
	u.shows(u.line(p, p.op()))
	u.shows("runs code terraform_data.migration")
	u.Look("plan")
	u.Follow(`a[href^="/logs/"]`)
	u.shows("app: plan")
	u.Look("log")
	u.Open(u.pages + "/gates")
	u.shows(u.line(p, p.op()))
	u.Look("gates")
	u.Open(u.pages)
	u.Follow(`form[action="/pulls/1/retry"] button`)
	u.shows("Retry requested")
	giteatest.Eventually(u.t, "a second plan", func() bool {
		u.Open(u.pages + "/plans/2")
		return strings.Contains(u.Text(), "Plan of #1")
	})
}

func (u pagesUser) openLatestRun() {
	u.Open(u.pages + "/runs")
	u.Follow(`td a[href^="/runs/"]`)
}

func (u pagesUser) retryStillWaits() {
	u.openLatestRun()
	u.Follow(`form[action$="/retry"] button`)
	u.WaitText("Open the later run")
	u.Follow(".notice a")
	u.WaitText("To approve exactly this plan")
	u.Look("run-waiting")
}

// approveFromPage comments what the copy button puts on the clipboard.
func (u pagesUser) approveFromPage(p pull) {
	u.Click(".copy-button")
	u.WaitText("Copied")
	browsertest.Run(u.Browser, "adding a field", chromedp.Evaluate[bool](`document.body.appendChild(document.createElement("textarea")).focus() ?? true`))
	u.Paste()
	u.says("alice", p, browsertest.Run(u.Browser, "reading the field", chromedp.Value(chromedp.CSS("textarea"))))
}

func (u pagesUser) cancelApply(p pull) {
	giteatest.Eventually(u.t, "the apply to start", func() bool { u.openLatestRun(); return strings.Contains(u.Text(), "Cancel apply") })
	u.WaitText("2 of 4 applied")
	u.WaitText("terraform_data.migration\tapplying")
	u.shows("terraform_data.worker\tpending")
	u.Look("run-applying")
	u.Follow(`form[action$="/cancel"] button`)
	u.status(p.head, "chant/apply", "failure", ":alice")
	u.WaitText("terraform_data.worker\tnot started")
	u.shows("terraform_data.migration\tfailed")
	u.Look("run-cancelled")
}

// pressAfterLosingWrite presses a button that the page still offers.
func (u pagesUser) pressAfterLosingWrite() {
	u.openLatestRun()
	u.as(giteatest.Admin, "PUT", "collaborators/alice", object{"permission": "read"}, nil)
	u.Follow(`form[action$="/retry"] button`)
	u.shows("Nothing was done", "write")
	u.Look("refused")
	u.as(giteatest.Admin, "PUT", "collaborators/alice", object{"permission": "write"}, nil)
}
