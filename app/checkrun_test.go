//go:build e2e || soak

package app_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

// checkRuns expects a number of check runs on a commit, and returns the newest.
func (w *world) checkRuns(sha string, n int) (newest forgetest.AppCheck) {
	w.t.Helper()
	w.idle()
	all := w.Repo.AppChecks(sha)
	if len(all) != n {
		w.t.Fatalf("%d check runs, want %d\n%s", len(all), n, w.notes())
	}
	if n > 0 {
		newest = all[n-1]
	}
	return newest
}

func TestCheckRun(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.edit("chant.workspace.json", `"envs"`, `"plan": {"forks": "on-command"}, "envs"`)
	defer w.serve()()
	const file = "roots/app/more.tf"
	annotated := func(check forgetest.AppCheck, want string) {
		t.Helper()
		got := check.Conclusion
		for _, a := range check.Output.Annotations {
			got += fmt.Sprintf(", %s:%d: %s", a.Path, a.StartLine, a.Title)
		}
		if got != want {
			t.Errorf("got %q, want %q\n%s", got, want, check.Output.Summary)
		}
	}
	pr := w.proposeFiles("more", map[string]string{file: "output \"more\" {\n  value = var.typo\n}\n"})
	first := pr.Head()
	annotated(w.checkRuns(first, 1), "failure, "+file+":2: Reference to undeclared input variable")

	for i, button := range []string{"Plan again", forgetest.RerunCheck, forgetest.RerunSuite} {
		must(t)(nil, w.Repo.PressCheck(w.Bob, first, button))
		w.checkRuns(first, i+2)
	}
	outsider := w.Forge.User("carol")
	must(t)(nil, w.Repo.PressCheck(outsider, first, "Plan again"))
	w.sweep()
	w.checkRuns(first, 4)

	// Init finds a syntax error. The button of the old head no longer plans.
	must(t)(w.Repo.Commit("more", map[string]string{file: "\n\nlocals {\n"}, w.Bob))
	annotated(w.checkRuns(pr.Head(), 1), "failure, "+file+":3: Unclosed configuration block")
	must(t)(nil, w.Repo.PressCheck(w.Bob, first, "Plan again"))
	w.awaitText("@bob asked to plan again")
	w.checkRuns(pr.Head(), 1)

	// A failed write blocks nothing, and the sweep repeats it.
	w.Forge.Faults.Fail(forgetest.Match{Method: "POST", Path: "/check-runs"}, 500, 0)
	must(t)(w.Repo.Commit("more", map[string]string{file: `resource "terraform_data" "more" {}`}, w.Bob))
	w.awaitStatus(pr.Head(), "chant/plan", "success", "1 resource")
	line := w.approveLineOf(pr, "pr-1")
	w.checkRuns(pr.Head(), 0)
	w.Forge.Faults.Clear()
	w.sweep()
	annotated(w.checkRuns(pr.Head(), 1), "neutral")
	w.said(pr, line)
	w.checkRuns(pr.Head(), 1)
	annotated(w.checkRuns(forgetest.Must(w.Repo.QueueGroup(w.Bob, pr)), 1), "neutral")

	// A fork needs a comment.
	fork := forgetest.Must(w.Repo.Fork(outsider))
	must(t)(fork.Commit("forked", map[string]string{file: "broken {"}, outsider))
	forked := forgetest.Must(w.Repo.OpenFromFork(outsider, fork, "forked", "main", "Fix"))
	w.checkRuns(forked.Head(), 0)
	w.said(forked, "chant plan "+forked.Head())
	w.checkRuns(forked.Head(), 1)
	must(t)(nil, w.Repo.PressCheck(w.Alice, forked.Head(), forgetest.RerunCheck))
	if check := w.checkRuns(forked.Head(), 1); len(check.Actions) > 0 || !strings.Contains(w.notes(), "@alice asked to plan again") {
		t.Errorf("a fork has the buttons %v, and the comments %s", check.Actions, w.notes())
	}

	// Without the permission, chant does not try.
	permissions := forgetest.DefaultPermissions()
	permissions["checks"] = "read"
	w.App.InstallationOn(w.Repo).SetPermissions(permissions)
	w.idle()
	w.Forge.ResetCounts()
	other := w.propose("other", "app", "listens in", "serves")
	w.awaitStatus(other.Head(), "chant/plan", "success", "1 resource")
	if n := w.Forge.Count("POST", "/check-runs"); n != 0 {
		t.Errorf("%d writes without the permission", n)
	}
	w.App.InstallationOn(w.Repo).SetPermissions(forgetest.DefaultPermissions())
	w.idle()
	w.said(other, "chant plan")
	w.await("a check run after the grant", func() bool { return len(w.Repo.AppChecks(other.Head())) > 0 })
}
