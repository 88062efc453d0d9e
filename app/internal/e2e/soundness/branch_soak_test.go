//go:build soak

package soundness_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

// A force push replaces the applied commit. The next merge was approved on the other history, so it waits for an
// approval of the whole plan.
func TestABranchPushedOverWhatWasAppliedSaysWhyItWaits(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneRoot(), settings{})
	w.start()
	start := must(w.Repo.Head("main"))(t)
	pr := w.propose("two", tf("app", plain("two")))
	w.approved(pr)
	merge := w.merged(pr, "merge")
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	if err := w.Repo.ForcePush("main", start, w.Bob); err != nil {
		t.Fatal(err)
	}
	second := w.propose("three", tf("app", plain("three")))
	w.approved(second)
	other := must(second.Merge("merge", w.Alice))(t)
	w.green(other)
	w.await("the green tag", func() bool { return w.tagged("ci/green/" + other) })
	w.server.stop()
	w.start() // the sweep at the start reconciles the open pull requests
	w.awaitStatus(second.Head(), "chant/apply", "pending", "approval at green-"+other[:12])
	w.holds("app", "two")
	if n := w.tool.runs("apply"); n != 1 {
		t.Errorf("terraform applied %d times", n)
	}
	// Pushing the old tip back does not end the wait: one approval of the whole plan does.
	if err := w.Repo.ForcePush("main", merge, w.Bob); err != nil {
		t.Fatal(err)
	}
	third := w.propose("four", tf("app", plain("four")))
	w.approved(third)
	merge = w.merged(third, "merge")
	w.green(merge)
	gate := "green-" + merge[:12]
	w.awaitStatus(third.Head(), "chant/apply", "pending", "approval at "+gate)
	w.holds("app", "two")
	must(w.Forge.As(w.Alice).Comment(third, w.line(third, gate)))(t)
	w.awaitStatus(third.Head(), "chant/apply", "success", "applied")
	w.holds("app", "four")
}

// Two pull requests that went green together apply together, each under its own
// approval, however they were merged; and no older commit applies after them.
func TestTwoMergesCoverAPlanOfBothAndNoOlderCommitFollows(t *testing.T) {
	t.Parallel()
	w := newWorld(t, project{roots: []root{{name: "one", tf: plain("a")}, {name: "two", tf: plain("a")}}}, settings{})
	w.start()
	w.begin()
	first := w.propose("first", tf("one", plain("b")))
	w.approved(first)
	older := w.merged(first, "squash")
	second := w.propose("second", tf("two", plain("x")))
	must(second.Push(tf("two", plain("b")), w.Bob))(t)
	w.awaitStatus(second.Head(), "chant/plan", "success", "planned")
	approvedPlan(w, second, second.Head())
	newer := w.merged(second, "rebase")
	w.green(newer)
	w.awaitStatus(newer, "chant/apply", "success", "applied: 2 roots")
	w.awaitStatus(second.Head(), "chant/apply", "success", "applied: 1 root")
	w.awaitStatus(first.Head(), "chant/apply", "success", "applied: 1 root")
	w.holds("one", "b")
	w.holds("two", "b")
	applies := w.tool.runs("apply")

	w.green(older)
	w.await("the green tag of the older commit", func() bool { return w.tagged("ci/green/" + older) })
	if err := w.Repo.DeleteTags(w.Bob, "ci/green/"+newer); err != nil {
		t.Fatal(err)
	}
	must(w.Repo.SetCheck(newer, "test", "completed", "failure"))(t)
	w.awaitReaction(must(w.Forge.As(w.Alice).Comment(first, "chant apply prod"))(t), "confused")
	w.idle()
	if n := w.tool.runs("apply"); n != applies {
		t.Errorf("terraform applied %d times after the older commit went green", n-applies)
	}
	if got := w.applied("prod"); got != newer {
		t.Errorf("the ledger says %s was applied, want %s", got, newer)
	}
}

// approvedPlan has alice approve the plan of one head.
func approvedPlan(w *world, pr *forgetest.Pull, head string) {
	w.t.Helper()
	w.awaitNote(pr, head[:12])
	must(w.Forge.As(w.Alice).Comment(pr, w.line(pr, opOf(pr))))(w.t)
	w.awaitNote(pr, "Approved by")
}

// A direct push is recorded without an approval, and waits. Its approved revert applies, and the push itself never
// does.
func TestADirectPushCoversNothingAndItsRevertApplies(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneRoot(), settings{})
	w.start()
	pushed := must(w.Repo.Commit("main", tf("app", plain("evil")), w.Bob))(t)
	w.await("the record of the push", func() bool { return len(w.onLedger("_merges/prod/"+pushed[:2]+"/"+pushed)) == 1 })
	record := w.git("show", ledgerRef+":_merges/prod/"+pushed[:2]+"/"+pushed+".json")
	if !strings.Contains(record, `"pr": null`) && !strings.Contains(record, `"pr":null`) {
		t.Errorf("the record names a pull request: %s", record)
	}
	w.green(pushed)
	w.awaitStatus(pushed, "chant/apply", "pending", "not covered")
	w.holds("app", "")

	revert := w.propose("revert", tf("app", plain("good")))
	w.approved(revert)
	merge := w.merged(revert, "merge")
	w.green(merge)
	w.awaitStatus(revert.Head(), "chant/apply", "success", "applied")
	w.holds("app", "good")
	if n := w.tool.runs("apply"); n != 1 {
		t.Errorf("terraform applied %d times, want once", n)
	}
}
