//go:build soak

package app_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app"
	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestAWorkspaceOfListedProjectsHasNoRootProject(t *testing.T) {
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
	for _, projectName := range []string{"estate", "other"} {
		w.awaitStatus(late, "chant/plan/"+projectName, "failure", "")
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

func TestOnlyTheDefaultBranchIsRecordedWhereNothingBindsTheEnv(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	must(t)(w.Repo.Commit("main", map[string]string{"chant.workspace.json": `{"name":"two-roots","schema":1,"minReader":"0.108.0"}`}, w.Alice))
	defer w.serve()()
	w.idle()
	pushed := must(t)(w.Repo.Commit("dependabot/x", map[string]string{"roots/app/x.tf": "# x\n"}, w.Bob)).(string)
	w.idle()
	tip := must(t)(w.Repo.Commit("main", map[string]string{"x.txt": "1"}, w.Alice)).(string)
	w.awaitRecord(tip)
	if all := strings.Join(w.records(), " "); strings.Contains(all, pushed) {
		t.Errorf("what a branch holds was recorded: %s", all)
	}
	if n := w.logged(`kind=record.*dependabot/x`); n != 0 {
		t.Errorf("%d record jobs ran", n)
	}
}

func TestACommitThatDoesNotLoadIsRecordedSoAndHoldsNothingUp(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	comp := must(t)(w.Repo.ReadFile("main", "net.component.json")).(string)
	defer w.serve()()
	broken := w.propose("broken", "app", "listens in", "serves")
	must(t)(w.Repo.Commit("broken", map[string]string{"net.component.json": comp[:len(comp)/2]}, w.Bob))
	w.awaitStatus(broken.Head(), "chant/plan", "failure", "")
	merge := must(t)(broken.Merge("merge", w.Alice)).(string)
	w.awaitStatus(merge, "chant/apply", "failure", "failed to plan: net.component.json")
	w.awaitStatus(broken.Head(), "chant/apply", "failure", "failed to plan: net.component.json")
	tip := must(t)(w.Repo.Commit("main", map[string]string{"net.component.json": comp}, w.Alice)).(string)
	w.awaitRecord(tip)
	w.green(tip)
	w.await("the tag", func() bool {
		tags, _ := w.Repo.Tags()
		return strings.Contains(fmt.Sprint(tags), tip)
	})
	w.awaitStatus(tip, "chant/apply", "pending", "not covered")
}

func TestTheRootListedAsAProjectIsRecordedOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.edit("chant.workspace.json", `"schema": 1,`, `"schema": 1, "members":[{"name":"estate","dir":".","kind":"chant"}],`)
	defer w.serve()()
	for i := range 2 {
		w.awaitRecord(must(t)(w.Repo.Commit("main", map[string]string{"x.txt": fmt.Sprint(i)}, w.Alice)).(string))
	}
	pr := w.propose("wider", "app", "listens in", "serves")
	w.awaitStatus(pr.Head(), "chant/plan", "success", "1 root, 1 resource to change")
	if n := w.logged(`kind=record`); n > 6 {
		t.Errorf("%d record jobs for 3 commits", n)
	}
}

func TestTheOnlyApproverIsCalledOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.edit("chant.workspace.json", `"applyOnMerge": true`, `"applyOnMerge": true, "approvers": ["`+w.principal()+`"]`)
	defer w.serve()()
	pr := w.propose("wider", "app", "listens in", "serves")
	w.await("the call", func() bool { return strings.Contains(w.notes(), "@alice: plan") })
	must(t)(w.Forge.As(w.Alice).Comment(pr, w.approveLineOf(pr, "pr-1")))
	w.await("the approval in the note", func() bool { return strings.Contains(w.notes(), "Approved by") })
	w.awaitText("**Resolved:** this approval was given")
	if n := strings.Count(w.notes(), "@alice: plan"); n != 1 {
		t.Errorf("called %d times", n)
	}
}

func TestALedgerThatWentBackIsSaidEverywhereUntilItIsAccepted(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.edit("chant.workspace.json", `"envs": [{`, `"envs": [{ "name": "staging", "branch": "main", "gate": "stage-apply", "components": ["*"] }, { "components": ["*"],`)
	stop := w.serve()
	merged := w.propose("first", "net", "10.0.0.0/16", "10.1.0.0/16")
	w.awaitStatus(merged.Head(), "chant/plan@prod", "success", "")
	merge := must(t)(merged.Merge("merge", w.Alice)).(string)
	w.awaitStatus(merged.Head(), "chant/apply@prod", "pending", "waits for the checks")
	open := w.propose("wider", "app", "listens in", "serves")
	w.awaitStatus(open.Head(), "chant/plan@prod", "success", "")

	if err := w.Repo.DeleteBranch("chant/lifecycle", w.Alice); err != nil {
		t.Fatal(err)
	}
	stop()
	stop = w.serve() // the sweep at the start reconciles everything
	w.watch.Busy = true
	for _, sha := range []string{merged.Head(), open.Head(), merge} {
		for _, env := range []string{"prod", "staging"} {
			w.awaitStatus(sha, "chant/apply@"+env, "failure", "chant ledger accept")
		}
	}
	stop()
	path, err := w.Config(anyPort)
	if err != nil {
		t.Fatal(err)
	}
	c, err := config.Load(config.ServerSource{Source: config.Source{Path: path}})
	if err != nil {
		t.Fatal(err)
	}
	must(t)(app.AcceptLedger(w.ctx, c, "acme/infra"))
	defer w.serve()()
	w.watch.Busy = false
	w.awaitStatus(open.Head(), "chant/apply@prod", "success", "before the merge")
	w.awaitStatus(open.Head(), "chant/apply@staging", "success", "before the merge")
	w.awaitStatus(merge, "chant/apply@staging", "success", "")
}
