//go:build soak

package soundness_test

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/chant-bot/chant/forges/forgetest"
)

// Every webhook is lost: the sweep, which also comes when a server starts, finds
// what happened, and the loop ends the same.
func TestTheSweepCatchesUpWhenEveryDeliveryIsLost(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneRoot(), settings{})
	w.Forge.Faults.DropDeliveries("", 0)
	w.start()
	missed := func(act func()) {
		act()
		w.server.stop()
		w.start()
	}
	var pr *forgetest.Pull
	missed(func() { pr = w.propose("two", tf("app", plain("two"))) })
	line := w.line(pr, opOf(pr))
	missed(func() { must(w.Forge.As(w.Alice).Comment(pr, line))(t) })
	w.awaitNote(pr, "Approved by")
	var merge string
	missed(func() { merge = must(w.Repo.QueueGroup(w.Alice, pr))(t) })
	w.awaitStatus(merge, "chant/plan", "success", "in the merge queue")
	missed(func() { merge = must(pr.Merge("merge", w.Alice))(t) })
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "waits for the checks")
	missed(func() { w.green(merge) })
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.awaitNote(pr, "applied")
	w.ended(pr, "two")
}

// The forge rate-limits, fails and loses responses. Each job retries what it did not finish, and posts nothing twice.
func TestAFaultyForgeDelaysAndDoublesNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneRoot(), settings{})
	w.start()
	w.idle()
	f := w.Forge.Faults
	f.SecondaryLimit(forgetest.Match{Method: "POST", Path: "/statuses/"}, 403, "1", 1)
	f.Fail(forgetest.Match{Method: "POST", Path: "/statuses/"}, 502, 1)
	f.LoseAnswer(forgetest.Match{Method: "POST", Path: "/statuses/"}, 1)
	f.SecondaryLimit(forgetest.Match{Method: "POST", Path: "/comments"}, 429, "1", 1)
	f.LoseAnswer(forgetest.Match{Method: "POST", Path: "/comments"}, 1)
	f.PrimaryLimit(forgetest.Match{Method: "PATCH", Path: "/comments/"}, 403, w.Forge.Now().Add(time.Second), 1)
	f.LoseAnswer(forgetest.Match{Method: "PATCH", Path: "/comments/"}, 1)
	f.SecondaryLimit(forgetest.Match{Method: "GET", Path: "/check-runs"}, 403, "1", 1)
	f.Fail(forgetest.Match{Method: "GET", Path: "/check-runs"}, 500, 1)
	f.Fail(forgetest.Match{Method: "GET", Path: "/permission"}, 503, 1)
	f.Fail(forgetest.Match{Method: "GET", Path: "/pulls/"}, 500, 1)
	w.ended(w.crashes(nil), "two")
}

// If the forge does not know a commit, or the token may not write statuses, only the statuses are lost.
func TestStatusesThatCannotBeSetStopNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneRoot(), settings{})
	w.Forge.Faults.Fail(forgetest.Match{Method: "POST", Path: "/statuses/"}, http.StatusNotFound, 0)
	w.start()
	pr := w.propose("two", tf("app", plain("two")))
	w.approved(pr)
	merge := must(pr.Merge("merge", w.Alice))(t)
	w.green(merge)
	w.awaitNote(pr, "applied")
	w.await("the apply", func() bool { return w.applied("prod") == merge })
	w.holds("app", "two")
	if n := len(w.Repo.AllStatuses(pr.Head())); n != 0 {
		t.Errorf("%d statuses", n)
	}
}

// Deliveries arrive in reverse order, twice each, and again under new IDs. The result is the same as if each had come
// once.
func TestDeliveriesDoubledReorderedAndReplayedChangeNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneRoot(), settings{})
	w.Forge.Faults.DropDeliveries("", 0)
	w.start()
	w.idle()
	sent := 0
	flush := func() {
		t.Helper()
		all := w.Forge.Deliveries()
		fresh := all[sent:]
		sent = len(all)
		for _, d := range slices.Backward(fresh) {
			for range 2 {
				post(w, d.Header, d.Body, http.StatusAccepted)
			}
			again := d.Header.Clone()
			again.Set("X-Github-Delivery", "again-"+d.GUID)
			post(w, again, d.Body, http.StatusAccepted)
		}
	}
	pr := w.propose("two", tf("app", plain("two")))
	flush()
	line := w.line(pr, opOf(pr))
	must(w.Forge.As(w.Alice).Comment(pr, line))(t)
	flush()
	w.awaitNote(pr, "Approved by")
	merge := must(pr.Merge("merge", w.Alice))(t)
	flush()
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "waits for the checks")
	w.green(merge)
	flush()
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	for _, d := range w.Forge.Deliveries() { // the whole history once more
		post(w, d.Header, d.Body, http.StatusAccepted)
	}
	w.idle()
	w.ended(pr, "two")
}

// A slow forge is waited for, and what happened meanwhile is not lost.
func TestAHeadPushedWhileTheForgeIsSlowIsPlanned(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneRoot(), settings{})
	w.start()
	w.idle()
	slow := w.proxy.at(before, call("POST", "/issues/1/comments$", "chant-pr:prod"))
	pr := w.propose("two", tf("app", plain("two")))
	slow.wait(w.ctx, t)
	head := must(pr.Push(tf("app", plain("three")), w.Bob))(t)
	slow.on <- goOn
	w.awaitStatus(head, "chant/plan", "success", "planned")
	w.awaitNote(pr, head[:12])
	if n := len(w.Repo.Comments(pr.Number)); n != 1 {
		t.Errorf("%d comments, want the note", n)
	}
}
