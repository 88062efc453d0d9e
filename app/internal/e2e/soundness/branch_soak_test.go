//go:build soak

package soundness_test

import "testing"

// The branch was pushed over what was applied. The next merge's approval is of
// a plan from another history, so it waits for an approval of the whole plan.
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
	w.start() // the sweep looks at what is open again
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
