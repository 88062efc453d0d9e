//go:build soak

package app_test

import (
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
	reviewed := w.State + "/reviewed" // the policy blocks the plan until this file exists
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
