//go:build soak

package soundness_test

import (
	"cmp"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// kills is how often the random test kills the server.
const kills = 10

// The server is killed at random requests: before, during or after the forge handles them. The pull request must still
// apply.
func TestKillsAtRandomRequestsChangeNothing(t *testing.T) {
	t.Parallel()
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("RAPID_SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("seed %d", seed)
	dice := rand.New(rand.NewPCG(seed, 0))
	w := newWorld(t, oneRoot(), settings{})
	w.start()
	w.idle()
	left := kills
	var next *point
	arm := func() {
		count := 1 + dice.IntN(12)
		when := before
		if dice.IntN(2) == 0 {
			when = after
		}
		next = w.proxy.at(when, func(request) bool { count--; return count == 0 })
	}
	arm()
	w.disturb = func() {
		select {
		case <-next.hit:
		default:
			return
		}
		hit := next
		w.server.kill()
		if left--; left > 0 {
			arm()
		} else {
			next = &point{}
		}
		if dice.IntN(3) == 0 { // it is carried out while the next server runs
			w.start()
			hit.on <- goOn
			return
		}
		hit.on <- drop
		w.start()
	}
	pr := w.propose("two", tf("app", plain("two")))
	line := w.line(pr, opOf(pr))
	must(w.Forge.As(w.Alice).Comment(pr, line))(t)
	w.awaitNote(pr, "Approved by")
	merge := must(pr.Merge("merge", w.Alice))(t)
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "waits for the checks")
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.awaitNote(pr, "applied")
	w.disturb = nil
	w.proxy.release()
	w.idle()
	t.Logf("%d kills", kills-left)
	w.ended(pr, "two")
}
