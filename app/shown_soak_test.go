//go:build soak

package app_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges/forgetest"
)

// The server shows every apply that the ledger records, including those run by a CI pipeline.
func TestAPullRequestAppliedByAPipelineIsShownSo(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	// Where it applies on merge, the server believes only its own records.
	w.edit("chant.workspace.json", `"applyOnMerge": true`, `"applyOnMerge": false`)
	defer w.serve()()
	d, err := digest.Parse("jcs1-sha256:" + strings.Repeat("a", 64))
	if err != nil {
		t.Fatal(err)
	}
	mergeAndRecord := func(pr *forgetest.Pull, via string) (merge string) {
		before := must(t)(w.Repo.Head("main")).(string)
		merge, err := pr.Merge("merge", w.Alice)
		if err != nil {
			t.Fatal(err)
		}
		w.awaitRecord(merge)
		applied := string(record.Apply{
			Commit: merge, Base: before, Env: "prod", Digest: d, Via: via, ApprovedBy: []string{"github:alice"}, Timestamp: "2026-11-30T11:00:00.000Z",
		}.JSON())
		must(t)(w.Repo.Commit("chant/lifecycle", map[string]string{
			record.GreenApplyPath("", "prod"): applied, record.AppliesPath("", "prod", merge): applied,
		}, w.Alice))
		w.sweep()
		return merge
	}

	// The server's own apply of an empty plan is on the ledger before its run is stored, too.
	empty := w.propose("empty", "app", `resource "terraform_data"`, "locals { unused = 1 }\nresource \"terraform_data\"")
	w.approved(empty, fmt.Sprintf("pr-%d", empty.Number))
	mergeAndRecord(empty, record.ViaNothing)
	w.awaitStatus(empty.Head(), "chant/apply", "success", "nothing to apply")

	pr := w.propose("wider", "app", "listens in", "serves")
	w.approved(pr, fmt.Sprintf("pr-%d", pr.Number))
	merge := mergeAndRecord(pr, record.ViaMerges)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied with "+merge[:12])
	if n := w.logged(`kind=apply`); n != 0 {
		t.Errorf("%d apply jobs ran here", n)
	}
}

// A pull request whose base branch was deleted gets no further updates or repeated comments.
func TestAMergeIntoABranchThatWasDeletedIsLeftAlone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	text := w.main("chant.workspace.json")
	release := strings.ReplaceAll(text, `"branch": "main"`, `"branch": "release"`)
	if release == text {
		t.Fatalf("no env of main in %s", text)
	}
	must(t)(w.Repo.Commit("release", map[string]string{"chant.workspace.json": release}, w.Alice))
	must(t)(w.Repo.Commit("wider", map[string]string{"roots/app/main.tf": strings.ReplaceAll(w.main("roots/app/main.tf"), "listens in", "serves")}, w.Bob))
	pr := must(t)(w.Repo.OpenPullRequest(w.Bob, "wider", "release", "Wider")).(*forgetest.Pull)
	stop := w.serve()
	w.awaitStatus(pr.Head(), "chant/plan", "success", "planned")
	stop()
	must(t)(pr.Merge("merge", w.Alice))
	if err := w.Repo.DeleteBranch("release", w.Alice); err != nil {
		t.Fatal(err)
	}

	stop = w.serve()
	settles := fmt.Sprintf(`job done.*kind=settle.*pull.{1,20}name.{1,6}%d\\"`, pr.Number)
	w.idle()
	stop()
	if w.logged(settles) == 0 {
		t.Fatal("the first sweep did not look at the pull request")
	}
	stop = w.serve()
	w.sweep()
	stop()
	if done, failed := w.logged(settles), w.logged(`job failed`); done != 0 || failed != 0 {
		t.Errorf("settled %d times more, %d jobs failed; want none", done, failed)
	}
}

func TestTheFirstPageSaysWhatTheSweepMayNotRead(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Forge.Faults.Fail(forgetest.Match{Method: http.MethodGet, Path: "/pulls"}, http.StatusForbidden, 0)
	defer w.serve()()
	w.watch.Busy = true
	w.await("the refusal on the first page", func() bool {
		return strings.Contains(w.page("/"), "listing the open pull requests of acme/infra: forbidden")
	})
	w.Forge.Faults.Clear()
	w.watch.Busy = false
	w.await("the first page without it", func() bool { return !strings.Contains(w.page("/"), "problem") })
}
