//go:build e2e || soak

package gitea_test

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/chant-bot/chant/app/internal/dev/browsertest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgejo/giteatest"
)

const (
	queueFile = "modules/app/main.tf"
	queueCode = `variable "env" {}

resource "terraform_data" "queue" {
  input = { name = "${var.env}-jobs", timeout = 30 }
}

resource "terraform_data" "legacy" {
  count = var.env == "prod" ? 1 : 0
  input = "legacy"
}
`
	// migrationCode waits while the file hold-ENV exists, and fails if deny-ENV does.
	migrationCode = `resource "terraform_data" "migration" {
  provisioner "local-exec" {
    command = "cd %s; while [ -e hold-${var.env} ]; do sleep 0.2; done; if [ -e deny-${var.env} ]; then echo AccessDenied; exit 1; fi"
  }
}
`
)

// newThreeEnvs makes a repository whose dev, staging and prod use one module, with the declaration that chant init writes.
func newThreeEnvs(t *testing.T) *world {
	t.Helper()
	dir := t.TempDir()
	files := map[string]string{queueFile: queueCode}
	var roots []string
	for _, env := range []string{"dev", "staging", "prod"} {
		const root = "terraform {\n  backend \"local\" { path = %q }\n}\n\nmodule \"app\" {\n  source = \"../../../modules/app\"\n  env    = %q\n}\n"
		files["envs/"+env+"/app/main.tf"] = fmt.Sprintf(root, filepath.Join(dir, "state", env), env)
		roots = append(roots, "envs/"+env+"/app")
	}
	return newInitialised(t, dir, files, roots...)
}

// newInitialised adds the declaration that chant init writes to some files, and applies their roots by hand, in order.
func newInitialised(t *testing.T, dir string, files map[string]string, roots ...string) *world {
	t.Helper()
	checkout := filepath.Join(dir, "checkout")
	run := func(in, program string, args ...string) {
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Dir = filepath.Join(checkout, in)
		giteatest.Output(t, cmd)
	}
	for name, text := range files {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(checkout, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		writeFile(t, checkout, name, text)
	}
	run(".", "git", "init", "-qb", "main")
	run(".", testenv.Chant(t), "init", "--forge", "forgejo", "--branch", "main")
	for _, root := range roots {
		run(root, testenv.Planner(t), "init")
		run(root, testenv.Planner(t), "apply", "-auto-approve")
	}
	for _, name := range []string{"chant.workspace.json", "chant.config.json"} {
		files[name] = string(must(os.ReadFile(filepath.Join(checkout, name)))(t))
	}
	return newWorld(t, dir, files)
}

// sees opens a pull request on the forge, and checks that the first screen of its note has some texts. It returns
// the note's visible words without the diff.
func (u pagesUser) sees(p pull, name string, texts ...string) []string {
	u.t.Helper()
	const screen = 600 // pixels
	u.Open(fmt.Sprintf("%s/%s/pulls/%d", u.world.URL, u.repo, p.number))
	u.Screenshot("note-" + name)
	read := func(unwanted string) string {
		return browsertest.Run(u.Browser, "reading the note", chromedp.Evaluate[string](fmt.Sprintf(`(() => {
			const note = document.querySelector("#issuecomment-%d .render-content"), top = note.getBoundingClientRect().top;
			return [...note.children].filter(e => !(%s)).map(e => e.innerText).join("\n");
		})()`, u.note(p).ID, unwanted)))
	}
	first := read(fmt.Sprint("e.getBoundingClientRect().bottom - top > ", screen))
	for _, text := range texts {
		if !strings.Contains(first, text) {
			u.t.Fatalf("the first screen of the note lacks %q:\n%s\n\n%s", text, first, u.note(p).Body)
		}
	}
	return strings.Fields(read(`e.querySelector(".language-diff")`))
}

// looksAt opens the page that a pull request's note links to.
func (u pagesUser) looksAt(p pull, name string, texts ...string) {
	u.t.Helper()
	u.Open(u.pages)
	u.Follow(`a[href^="/repository?"]`)
	u.Look("repository-" + name)
	u.Follow(fmt.Sprintf(`a[href$="number=%d"]`, p.number))
	u.shows(texts...)
	u.Look("pull-" + name)
}

// wantPlain checks the bot's comments and statuses for words that only chant has.
func (u pagesUser) wantPlain(p pull, words []string) {
	u.t.Helper()
	var got struct {
		Statuses []struct{ Context, Description string }
	}
	u.as("alice", "GET", "commits/"+p.head+"/status", nil, &got)
	for _, s := range got.Statuses {
		words = append(words, strings.Fields(s.Description)...)
	}
	for _, word := range words {
		for _, own := range []string{"member", "gate", "digest", "source", "ledger", "green", "round", "wave", "record", "cover", "component"} {
			if strings.HasPrefix(strings.ToLower(word), own) {
				u.t.Errorf("%q is in %q", word, words)
			}
		}
	}
	if bot := slices.DeleteFunc(u.comments(p), func(c comment) bool { return c.User.Login != "chant" }); len(bot) != 1 || len(got.Statuses) != 2 {
		u.t.Errorf("want one comment and two statuses: %v, %v", bot, got.Statuses)
	}
}

func TestOneNoteFollowsAChangeToProduction(t *testing.T) {
	t.Parallel()
	u := signInTo(t, journey{world: newThreeEnvs(t)}, "alice")
	flag := func(name string) (remove func()) {
		path := writeFile(t, filepath.Join(u.dir, "state"), name, "")
		remove = func() { _ = os.Remove(path) }
		t.Cleanup(remove)
		return remove
	}

	small := u.propose("timeout", "Give jobs more time", u.edits(queueFile, "timeout = 30", "timeout = 120"))
	words := u.sees(small, "planned", "3 to change, nothing to destroy", "Next: Press Approve.", "In dev, staging and prod")
	t.Logf("the note has %d words without its diff", len(words))
	if body := u.note(small).Body; len(words) >= 120 || strings.Count(body, `"timeout": 120`) != 1 {
		t.Errorf("want the change once, and under 120 words, not %d:\n%s", len(words), body)
	}
	u.wantPlain(small, words)
	u.status(small.head, "chant/plan", "pending", "waits for 1 approval; 3 to change, nothing to destroy")
	u.looksAt(small, "planned", "Review and approve prod", "planned: 1 to change")
	u.reviews("alice", small, "")
	u.wantPlain(small, u.sees(small, "approved", "approved by alice", "Next: Merge when ready."))
	sha := u.merge(small, "squash")
	u.wantPlain(small, u.sees(small, "applied", "applied in dev, staging and prod", "approved by alice"))
	u.status(sha, "chant/apply", "success", "applied in dev, staging, prod")
	if !testenv.Soak {
		return
	}

	broken := u.propose("broken", "Use an unknown variable", u.edits("envs/staging/app/main.tf", `"staging"`, "var.name"))
	u.sees(broken, "plan-failed", "the plan failed in staging", "Push a fix")
	u.as("bob", "PATCH", fmt.Sprint("pulls/", broken.number), object{"state": "closed"}, nil)
	u.react()
	u.sees(broken, "closed", "closed without a merge")

	files := u.edits(queueFile, `var.env == "prod" ? 1 : 0`, "0")
	maps.Copy(files, map[string]string{"modules/app/migration.tf": fmt.Sprintf(migrationCode, filepath.Join(u.dir, "state"))})
	large := u.propose("migrate", "Retire the legacy queue", files)
	u.sees(large, "destroy", "1 to destroy in prod, 3 to add", "Next: Press Approve.", "destroy module.app.terraform_data.legacy[0] in prod")
	u.reviews("alice", large, "")
	release, allow := flag("hold-dev"), flag("deny-staging")
	if err := u.Merge(t, "alice", u.repo, large.number, object{"Do": "merge"}); err != nil {
		t.Fatal(err)
	}
	u.runUntil(func() bool {
		body := u.note(large).Body
		return strings.Contains(body, "in dev, applying") && strings.Count(body, "Apply a hotfix in") == 2
	})
	u.wantPlain(large, u.sees(large, "applying", "in dev, applying", "Next: Wait."))
	release()
	u.react()
	u.sees(large, "failed", "failed in staging, so prod waits", "Next: For staging: Comment chant apply to try again", "legacy[0] in prod")
	u.status(large.head, "chant/apply", "failure", "in staging, failed")
	u.looksAt(large, "failed", "AccessDenied", "merged by alice")

	allow()
	u.press(`form[action$="/retry?pull=3"] button`, "Retry requested", "#3 Retire the legacy queue")
	u.sees(large, "tainted", "needs an approval in staging, so prod waits", "replace module.app.terraform_data.migration in staging")
	u.says("alice", large, "chant freeze prod --reason release week")
	approveOnThePage := func(name, env string) {
		u.looksAt(large, name, "needs an approval in "+env)
		u.Follow(`.note a[href$="&gate=pr-apply-` + env + `"]`)
		u.press("form.approve button", "Your approval was recorded")
	}
	approveOnThePage("tainted", "staging")
	u.sees(large, "frozen", "in prod, 1 root frozen", "chant unfreeze prod")
	u.says("alice", large, "chant revoke")

	// The next plan has the destroy of the merge that was revoked.
	next := u.proposeAs("ci", "faster", "Give jobs less time", u.edits(queueFile, "timeout = 120", "timeout = 60"))
	u.sees(next, "inherited", "1 to destroy in prod", "legacy[0] in prod (prod-app)", "from #3 (approval revoked")
	u.says("alice", large, "chant unfreeze prod")
	u.sees(large, "asks-again", "needs an approval in prod", "Review and approve", "legacy[0] in prod")
	approveOnThePage("asks-again", "prod")
	u.sees(large, "retried", "applied in dev, staging and prod", "destroyed module.app.terraform_data.legacy[0] in prod")
	u.looksAt(large, "applied", "applied: 1 added, 1 destroyed, approved by alice")

	u.Open(u.pages + "/changes?env=prod")
	u.shows("#3 Retire the legacy queue", "1 destroyed")
	u.Look("changes")
	u.Open(u.pages + "/roots")
	u.Follow(`a[href$="name=prod-app"]`)
	u.shows("module.app.terraform_data.migration", "#1 Give jobs more time")
	u.Look("root")
}
