//go:build soak

package app_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

func TestAWorkspaceOfMembersHasNoRootProject(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ws := must(t)(w.Repo.ReadFile("main", "chant.workspace.json")).(string)
	files := map[string]string{"chant.workspace.json": strings.Replace(ws, `"schema": 1,`, `"schema": 1, "members":[{"name":"estate","dir":"estate","kind":"chant"},{"name":"other","dir":"other","kind":"chant"}],`, 1), "other/.keep": ""}
	moved := []string{"chant.config.json", "net.component.json", "app.component.json", "roots/net/main.tf", "roots/app/main.tf"}
	for _, f := range moved {
		files["estate/"+f] = must(t)(w.Repo.ReadFile("main", f)).(string)
	}
	must(t)(w.Repo.Commit("main", files, w.Alice))
	must(t)(w.Repo.Remove("main", w.Alice, moved...))
	defer w.serve()()

	pr := w.proposeIn("x", "estate/roots/app/main.tf", "listens in", "serves")
	w.awaitStatus(pr.Head(), "chant/plan/estate", "success", "1 root, 1 resource to change")
	w.awaitStatus(pr.Head(), "chant/plan/other", "success", "nothing to plan")

	conflict := w.proposeIn("y", "estate/roots/app/main.tf", "listens in", "answers in")
	w.awaitStatus(conflict.Head(), "chant/plan/estate", "success", "1 root")
	merge := must(t)(pr.Merge("merge", w.Alice)).(string)
	w.awaitStatus(pr.Head(), "chant/apply/estate", "pending", "waits for the checks")
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply/estate", "pending", "not covered")

	late := must(t)(w.Repo.Commit("y", map[string]string{"estate/roots/app/main.tf": "# gone\n"}, w.Bob)).(string)
	for _, member := range []string{"estate", "other"} {
		w.awaitStatus(late, "chant/plan/"+member, "failure", "")
	}
	for _, sha := range []string{pr.Head(), late, merge} {
		for _, s := range w.Repo.Statuses(sha) {
			if s.Context == "chant/plan" || s.Context == "chant/apply" {
				t.Errorf("a root project shows: %+v", s)
			}
		}
	}
}

func TestADeletedBranchIsNoFailure(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	defer w.serve()()
	must(t)(w.Repo.Commit("feature", map[string]string{"x.txt": "1"}, w.Bob))
	w.idle()
	before := w.completed("settle")
	if err := w.Repo.DeleteBranch("feature", w.Bob); err != nil {
		t.Fatal(err)
	}
	w.await("the branch to settle again", func() bool { return w.completed("settle") > before })
	if n := w.logged(`job failed.*feature`); n != 0 {
		t.Errorf("%d jobs failed", n)
	}
}

func TestWhatTheForgeDoesNotTakeIsAWarning(t *testing.T) {
	t.Parallel()
	t.Run("a note in a locked conversation", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		w.Forge.Faults.Fail(forgetest.Match{Method: "POST", Path: "/comments"}, 403, 0)
		defer w.serve()()
		pr := w.propose("wider", "app", "listens in", "serves")
		w.awaitStatus(pr.Head(), "chant/plan", "success", "1 root, 1 resource to change")
		w.awaitStatus(pr.Head(), "chant/apply", "success", "before the merge")
		w.await("the warning", func() bool { return w.logged(`rejected a write.*note of #1`) > 0 })
		done := w.completed("settle")
		must(t)(w.Forge.As(w.Alice).Review(pr, "APPROVE", ""))
		w.await("another settle", func() bool { return w.completed("settle") > done })
		if n := w.logged(`rejected a write.*note of #1`); n != 1 {
			t.Errorf("said %d times", n)
		}
	})
	t.Run("statuses it has no commit for", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		w.Forge.Faults.Fail(forgetest.Match{Method: "POST", Path: "/statuses"}, 404, 0)
		defer w.serve()()
		w.propose("wider", "app", "listens in", "serves")
		w.await("the warning in the note", func() bool {
			return strings.Contains(w.notes(), "The forge rejected the status")
		})
	})
}

func TestAPlanIsShownAfterTheClonesAreLost(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.edit("chant.workspace.json", `"applyOnMerge": true`, `"applyOnMerge": true, "requireReview": true`)
	stop := w.serve()
	pr := w.propose("wider", "app", "listens in", "serves")
	w.awaitStatus(pr.Head(), "chant/plan", "success", "1 root, 1 resource to change")
	must(t)(w.Forge.As(w.Alice).Comment(pr, "no command"))
	stop()
	clones, err := filepath.Glob(filepath.Join(w.Dir, "*", "clones"))
	if err != nil || len(clones) != 1 {
		t.Fatalf("clones: %v, %v", clones, err)
	}
	if err := os.RemoveAll(clones[0]); err != nil {
		t.Fatal(err)
	}
	defer w.serve()()
	must(t)(w.Forge.As(w.Alice).Review(pr, "APPROVE", "Looks right.\n\n"+w.approveLineOf(pr, "pr-1")))
	w.await("the approval in the note", func() bool { return strings.Contains(w.notes(), "Approved by") })
}

func TestAPlanThatFailsForAMomentIsNotRecordedAsFailed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	defer w.serve()()
	w.awaitRecord(must(t)(w.Repo.Commit("main", map[string]string{"x.txt": "1"}, w.Alice)).(string))
	state := w.StateFile("app")
	if err := os.Rename(state, state+".away"); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(state, 0o700); err != nil {
		t.Fatal(err)
	}
	w.edit("roots/app/main.tf", "listens in", "serves")
	tip := must(t)(w.Repo.Head("main")).(string)
	w.watch.Busy = true
	w.await("a failed try", func() bool { return w.logged(`a merge failed to plan and is tried again`) > 0 })
	if err := os.Remove(state); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(state+".away", state); err != nil {
		t.Fatal(err)
	}
	w.watch.Busy = false
	w.await("the final record", func() bool {
		rec, _ := w.Repo.ReadFile("chant/lifecycle", "_merges/prod/"+tip[:2]+"/"+tip+".json")
		return strings.Contains(rec, `"status": "planned"`) && !strings.Contains(rec, "provisional")
	})
}

func TestAMergeThatDoesNotPlanIsShownAndDelaysNoRecord(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	defer w.serve()()
	w.awaitRecord(must(t)(w.Repo.Commit("main", map[string]string{"x.txt": "1"}, w.Alice)).(string))
	text := w.main("roots/app/main.tf")
	w.edit("roots/app/main.tf", "listens in", "${nothing.here}")
	broken := must(t)(w.Repo.Head("main")).(string)
	w.watch.Busy = true
	w.awaitStatus(broken, "chant/apply", "failure", "retrying until")
	w.awaitRecord(must(t)(w.Repo.Commit("main", map[string]string{"x.txt": "2"}, w.Alice)).(string))
	fixCommit := must(t)(w.Repo.Commit("main", map[string]string{"roots/app/main.tf": text}, w.Alice)).(string)
	w.awaitRecord(fixCommit)
	rec := must(t)(w.Repo.ReadFile("chant/lifecycle", "_merges/prod/"+broken[:2]+"/"+broken+".json")).(string)
	if !strings.Contains(rec, `"status": "plan-failed"`) {
		t.Errorf("recorded as %s", rec)
	}
	w.awaitStatus(broken, "chant/apply", "failure", "failed to plan: app")
}
