//go:build e2e || soak

package gitea_test

import (
	"fmt"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/browsertest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

// existingEstate commits dev and prod roots that were applied by hand.
func (w *world) existingEstate(m machine) {
	files := map[string]string{}
	for _, env := range []string{"dev", "prod"} {
		state := filepath.Join(m.home, "states", path.Base(w.repo)+"-"+env)
		text := fmt.Sprintf("terraform {\n  backend \"local\" { path = %q }\n}\nresource \"terraform_data\" \"app\" { input = \"old\" }\n", state)
		files["envs/"+env+"/app/main.tf"] = text
		m.run("cd $(mktemp -dp .); echo '" + text + "' >main.tf; tofu init; tofu apply -auto-approve")
	}
	w.commit("alice", "main", files)
}

// reviewSteps are the steps of approveAndMerge that only open a page or a form.
var reviewSteps = []string{"opening ", "clicking .js-btn-review", "opening ", "clicking .merge-button"}

func (w *world) approveAndMerge(b *browsertest.Browser, number int) {
	w.t.Helper()
	address := fmt.Sprintf("%s/%s/pulls/%d", w.URL, w.repo, number)
	b.Open(address + "/files")
	b.Click(".js-btn-review")
	b.Click("button[value=approve]")
	b.WaitText("approved these changes")
	w.idle()
	giteatest.Eventually(w.t, "Gitea's conflict check", func() bool {
		var got struct{ Mergeable bool }
		w.as("alice", "GET", fmt.Sprint("pulls/", number), nil, &got)
		return got.Mergeable
	})
	b.Open(address)
	b.WaitText("All checks were successful")
	b.Screenshot("onboarding-pull")
	b.Click(".merge-button.primary > button") // it is red if an administrator would override the rule
	b.Click("button[name=do]")
	b.WaitText("successfully merged")
	w.idle()
	w.read("main", "chant.workspace.json")
}

// wantProtected requires that doctor finds nothing but the missing credentials.
func (w *world) wantProtected(m machine) {
	w.t.Helper()
	report := m.run("chant doctor " + w.repo)
	if !strings.Contains(report, " 0 failed, 2 with warnings, 0 unchecked") || strings.Count(report, "has none") != 2 {
		w.t.Error(report)
	}
}

func TestOnboardingTakesSixActionsAndThenThree(t *testing.T) {
	t.Parallel()
	if ranOffline(t) {
		return
	}
	testenv.Isolation(t, "landlock")
	w := &world{t: t, org: "acme", env: "prod", Server: gitea.Get(t, "alice", "bob")} // this process starts its own Gitea
	w.create(map[string]string{"alice": "admin", "bob": "write"})
	m := newMachine(t)
	m.env = []string{"CHANT_WRITABLE_PATHS=" + filepath.Join(m.home, "states")}
	giteatest.Output(t, exec.Command("install", testenv.Chant(t), filepath.Join(m.home, "bin", "chant")))
	w.existingEstate(m)
	earlier := w.propose("earlier", "Change prod", w.edits("envs/prod/app/main.tf", `"old"`, `"new"`))
	b := browsertest.Start(t)
	b.Open(w.URL + "/user/login")
	b.Fill("#user_name", "alice")
	b.Fill("#password", "secret-secret")
	b.Follow("form button.primary")

	actions := watch(t, m.history(), b)
	link := m.serve()
	token := w.Token(t, giteatest.Admin, "write:admin", "write:organization", "write:repository", "read:user")
	b.Open(link)
	b.Click(`[value=forgejo]`)
	b.Fill("#webUrl", w.URL)
	b.Fill("#token", token)
	b.Follow("button")
	b.Click(`[value="acme/*"]`)
	b.WaitText("roots: 2")
	b.Look("onboarding-repositories")
	b.Follow("button")
	b.WaitText("the pull request that configures acme/infra")
	b.Look("onboarding-done")
	w.database = filepath.Join(m.home, ".local/state/chant/chant.db")
	w.sweeps = 1
	w.idle()
	w.status(earlier.head, "chant/plan", "success", "no chant.workspace.json") // the new rule requires it
	w.approveAndMerge(b, 2)
	fillingIn := []string{"opening ", "clicking [value=forgejo]", "filling in #webUrl", "filling in #token", `clicking [value="acme/*"]`}
	if done := actions(slices.Concat(fillingIn, reviewSteps)); len(done) > 6 {
		t.Errorf("the first repository took %d actions", len(done))
	}
	w.wantProtected(m)
	w.status(earlier.head, "chant/plan", "pending", "waits for 1 approval; 1 to change, nothing to destroy")
	w.reviews("alice", earlier, w.line(earlier, earlier.op()))
	w.merge(earlier, "merge")
	w.status(earlier.head, "chant/apply", "success", "applied in prod")

	// The second repository is newer than the setup, and nobody gives chant access to it.
	w.repo = "acme/shop"
	w.Do(t, giteatest.Admin, "POST", "orgs/acme/repos", object{"name": "shop", "auto_init": true, "default_branch": "main", "private": true}, nil)
	w.as(giteatest.Admin, "PUT", "collaborators/alice", object{"permission": "admin"}, nil)
	w.existingEstate(m)
	overview, _, _ := strings.Cut(link, "setup")
	b.Open(overview)
	b.Follow("a.primary") // each person signs in once, for all repositories
	b.Follow("#authorize-app")
	b.WaitText("acme/shop")
	b.Look("onboarding-overview")

	actions = watch(t, m.history(), b)
	b.Follow(".undeclared button")
	b.WaitText("Protected the branch main of acme/shop")
	b.Look("onboarding-opened")
	w.idle()
	w.approveAndMerge(b, 1)
	if done := actions(reviewSteps); len(done) > 3 {
		t.Errorf("the second repository took %d actions", len(done))
	}
	w.wantProtected(m)
	if report := m.run("chant doctor"); !strings.Contains(report, "acme/shop") {
		t.Errorf("doctor leaves out the match:\n%s", report)
	}
}
