//go:build e2e || soak

package app_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

// logged counts the lines of the server's log that match.
func (w *world) logged(pattern string) int {
	text, _ := os.ReadFile(filepath.Join(w.Dir, "server.log"))
	return len(regexp.MustCompile(`(?m)^.*`+pattern+`.*$`).FindAll(text, -1))
}

// edit replaces text in a file of main.
func (w *world) edit(path, old, now string) {
	w.t.Helper()
	text := must(w.t)(w.Repo.ReadFile("main", path)).(string)
	if !strings.Contains(text, old) {
		w.t.Fatalf("%s does not contain %q", path, old)
	}
	must(w.t)(w.Repo.Commit("main", map[string]string{path: strings.Replace(text, old, now, 1)}, w.Alice))
}

// records are the merge records on the ledger.
func (w *world) records() []string {
	files, _ := w.Repo.Files("chant/lifecycle")
	var out []string
	for _, f := range files {
		if strings.Contains(f, "_merges/") {
			out = append(out, f)
		}
	}
	return out
}

func (w *world) awaitRecord(sha string) {
	w.t.Helper()
	w.await("the record of "+sha, func() bool { return strings.Contains(strings.Join(w.records(), " "), sha) })
}

func TestAForkIsNotPlannedOnCommandWhereForksNeverAre(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	defer w.serve()()
	mallory := w.Forge.User("mallory")
	w.Repo.SetPublic(true)
	fork := must(t)(w.Repo.Fork(mallory)).(*forgetest.Repo)
	must(t)(fork.Commit("evil", map[string]string{"roots/app/evil.tf": "# evil\n"}, mallory))
	pr := must(t)(w.Repo.OpenFromFork(mallory, fork, "evil", "main", "Fix")).(*forgetest.Pull)
	w.awaitStatus(pr.Head(), "chant/plan", "pending", "disabled for forks")
	must(t)(w.Forge.As(w.Alice).Comment(pr, "chant plan "+pr.Head()))
	w.await("the refusal", func() bool { return strings.Contains(w.notes(), "pull requests from forks are not planned here") })
	if n := w.logged(`kind=plan`); n != 0 {
		t.Errorf("%d plan jobs ran", n)
	}
}

// proposeIn opens a pull request of bob's that edits one file.
func (w *world) proposeIn(branch, path, old, now string) *forgetest.Pull {
	w.t.Helper()
	text := must(w.t)(w.Repo.ReadFile("main", path)).(string)
	must(w.t)(w.Repo.Commit(branch, map[string]string{path: strings.ReplaceAll(text, old, now)}, w.Bob))
	return must(w.t)(w.Repo.OpenPullRequest(w.Bob, branch, "main", "Change "+path)).(*forgetest.Pull)
}

func TestAPlanThatComesToNothingIsMadeOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	text := must(t)(w.Repo.ReadFile("main", "chant.workspace.json")).(string)
	must(t)(w.Repo.Remove("main", w.Alice, "chant.workspace.json"))
	defer w.serve()()
	must(t)(w.Repo.Commit("add", map[string]string{"chant.workspace.json": strings.ReplaceAll(text, `"branch": "main"`, `"branch": "production"`)}, w.Bob))
	pr := must(t)(w.Repo.OpenPullRequest(w.Bob, "add", "main", "Add chant")).(*forgetest.Pull)
	w.awaitStatus(pr.Head(), "chant/plan", "success", "uses the branch main")
	// A sweep can queue a second job as the first ends. That job finds the stored plan, and makes none.
	if n := w.logged(`msg=plan `); n != 1 {
		t.Errorf("%d plans of one head", n)
	}
}

func TestRecordingBeginsWithTheNewestCommit(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var tip string
	for i := range 4 {
		tip = must(t)(w.Repo.Commit("main", map[string]string{"x.txt": fmt.Sprint(i)}, w.Alice)).(string)
	}
	defer w.serve()()
	w.awaitRecord(tip)
	next := must(t)(w.Repo.Commit("main", map[string]string{"x.txt": "next"}, w.Alice)).(string)
	w.awaitRecord(next)
	if all := w.records(); len(all) != 2 {
		t.Errorf("recorded %v, want the newest of the first contact and what came after", all)
	}
}

// principal returns alice's account as a list of approvers names it, with the host of the demo's forge.
func (w *world) principal() string {
	return "github@" + strings.TrimPrefix(strings.TrimPrefix(w.Forge.URL(), "http://"), "https://") + ":alice"
}
