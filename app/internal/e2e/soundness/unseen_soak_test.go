//go:build soak

package soundness_test

import "testing"

// The server dies after it has recorded an apply on the ledger, and before it has updated any note. A pull request that
// was reconciled meanwhile is still updated.
func TestAPullRequestIsToldOfAnApplyThatWasKilledAtItsEnd(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneRoot(), settings{})
	w.start()
	pr := w.propose("two", tf("app", plain("two")))
	w.approved(pr)
	merge := w.merged(pr, "merge")
	recorded := w.proxy.at(after, applyRecord(w))
	w.green(merge)
	recorded.wait(w.ctx, t)
	must(w.Forge.As(w.Alice).Review(pr, "APPROVE", ""))(t) // makes the server reconcile the pull request
	w.watch.Busy = true
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "applying")
	w.watch.Busy = false
	w.server.kill()
	recorded.on <- drop
	w.start()
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.awaitNote(pr, "applied")
	w.ended(pr, "two")
}

// A commit that turns green while an older one applies waits for its own run, which starts from the older commit.
func TestACommitThatGoesGreenDuringAnApplyFollowsIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t, project{roots: []root{{name: "one", tf: plain("a")}, {name: "two", tf: plain("a")}}}, settings{})
	w.start()
	first := w.propose("first", tf("one", plain("b")))
	w.approved(first)
	merge := w.merged(first, "merge")
	running := w.tool.at(t, "apply", "start")
	w.green(merge)
	running.wait(w.ctx)
	second := w.propose("second", tf("two", plain("b")))
	w.approved(second)
	newer := w.merged(second, "merge")
	w.green(newer)
	w.await("the green tag", func() bool { return w.tagged("ci/green/" + newer) })
	w.holds("two", "")
	running.release()
	w.awaitStatus(second.Head(), "chant/apply", "success", "applied: 1 root")
	w.holds("one", "b")
	w.holds("two", "b")
	if n := w.tool.runs("apply"); n != 2 {
		t.Errorf("terraform applied %d times, want twice", n)
	}
	if files := w.onLedger("_applies/prod/"); len(files) != 2 || w.applied("prod") != newer {
		t.Errorf("apply records: %v, last %s", files, w.applied("prod"))
	}
}

// While a server was down, another applied in its place. The first server drops its saved plan and plans again.
func TestARunThatWasTakenOverAppliesNoPlanOfItsOwn(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneRoot(), settings{})
	w.start()
	pr := w.propose("two", tf("app", plain("two")))
	w.approved(pr)
	merge := w.merged(pr, "merge")
	claimed := w.proxy.at(after, attempt(w))
	w.green(merge)
	claimed.wait(w.ctx, t)
	w.server.kill()
	claimed.on <- drop
	planned := w.tool.runs("plan")

	w.takeOver()
	w.start()
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("app", "two")
	if n := w.tool.runs("plan") - planned; n != 1 {
		t.Errorf("%d fresh plans, want one", n)
	}
	if n := w.tool.runs("apply"); n != 1 {
		t.Errorf("terraform applied %d times", n)
	}
}
