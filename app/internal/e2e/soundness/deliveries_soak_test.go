//go:build soak

package soundness_test

import (
	"net/http"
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

// The forge limits, fails and loses its own answers: each job comes back for what
// it did not get done and says nothing twice.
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

// A commit the forge forgot, or a token that may not write statuses, costs the
// statuses and nothing else (cases, atlantis 2601).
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
