//go:build soak

package app_test

import (
	"fmt"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

func TestTheGateOfOneRootShowsWhoHasApproved(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.edit("chant.workspace.json", `"applyOnMerge"`, `"applyBy": "root", "minApprovals": 2, "applyOnMerge"`)
	defer w.serveSignedIn()()
	pr := w.propose("wider", "app", "listens in", "serves")
	must(t)(w.Repo.Commit("wider", map[string]string{"roots/net/new.tf": `resource "terraform_data" "new" {}`}, w.Bob))
	w.green(w.merge(pr))
	w.approveLineOf(pr, "green-")
	link := w.firstMatch(w.visit("alice", "/gates", nil), `href="([^"]+root-net[^"]*)">Review and approve`)
	w.approveAt(link)
	link = w.firstMatch(w.visit("alice", "/gates", nil), `href="([^"]+root-net[^"]*)">Review and approve`)
	w.visit("alice", link, nil, "You have approved this plan")
	w.visit("bob", link, nil, "<button>Approve this plan")
}

func TestAnEarlyReviewerIsToldToApproveAgain(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.edit("chant.workspace.json", `"applyOnMerge"`, `"requireReview": true, "approveOnReview": true, "applyOnMerge"`)
	reviewed := w.State + "/reviewed" // the plan waits for it
	w.edit("chant.workspace.json", `"envs"`, `"policies": [{"name": "slow", "command": "until test -e `+reviewed+`; do sleep 0.1; done"}], "envs"`)
	defer w.serve()()
	w.idle()
	pr := w.propose("wider", "app", "listens in", "serves")
	forgetest.Must(w.Forge.As(w.Alice).Review(pr, "APPROVE", ""))
	must(t)(nil, os.WriteFile(reviewed, nil, 0o600))
	w.await("the reply", func() bool { return strings.Contains(w.notes(), "press **Approve** again") })
	forgetest.Must(w.Forge.As(w.Alice).Review(pr, "APPROVE", ""))
	w.await("the approval", func() bool { return strings.Contains(w.notes(), ": approved by `alice`") })
}

func TestAHotfixIsApprovedWithAReasonOnItsPage(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.edit("chant.workspace.json", `{ "name": "prod",`, `{"name": "dev", "branch": "main", "gate": "dev", "applyOnMerge": true, "components": ["scratch"]},
		{"name": "prod", "after": "dev", "applyBy": "root", "minApprovals": 2, "components": ["net", "app"],`)
	w.edit("chant.config.json", `"roots": {`, `"roots": {"scratch": {"dir": "roots/scratch"},`)
	backend := fmt.Sprintf("terraform {\n  backend \"local\" { path = %q }\n}\n", w.StateFile("scratch"))
	must(t)(w.Repo.Commit("main", map[string]string{
		"roots/scratch/main.tf":  backend,
		"scratch.component.json": `{"name": "scratch", "dependsOn": [], "deploy": [{"phase": "Apply", "steps": [{"kind": "terraform-apply", "root": "scratch"}]}]}`,
	}, w.Alice))
	defer w.serveSignedIn()()
	pr := w.propose("wider", "app", "listens in", "serves")
	must(t)(w.Repo.Commit("wider", map[string]string{"roots/scratch/new.tf": `resource "terraform_data" "new" {}`}, w.Bob))
	w.idle()
	w.green(forgetest.Must(pr.Merge("merge", w.Alice)))
	w.idle()
	link := w.firstMatch(w.notes(), reviewLink+`\*\* the hotfix`)
	page := w.visit("alice", link, nil, "#1 in app: hotfix", "serves")
	w.submit(page, "Approve this plan", url.Values{"reason": {" "}}, "needs a reason")
	w.submit(page, "Approve this plan", url.Values{"reason": {"an outage"}}, "Your approval was recorded")
	w.holds("app", "service", "listens in 10.0.0.0/16")
	link = w.firstMatch(w.notes(), reviewLink+`\*\* the hotfix`)
	w.visit("alice", link, nil, "You have approved this plan")
	w.submit(w.visit("bob", link, nil), "Approve this plan", url.Values{"reason": {"an outage"}}, "Your approval was recorded")
	w.holds("app", "service", "serves 10.0.0.0/16")
}
