//go:build e2e || soak

package conformance_test

import (
	"maps"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine"
)

// sweeps are the cases about the sweep's use of the API.
func sweeps() []conform {
	unmetered := lacking{engine.Forgejo: "Forgejo has no API budget, so every sweep reads everything"}
	return []conform{
		{name: "an idle sweep costs one request and still finds what was lost", soak: true, lacking: unmetered, alone: &setup{}, policy: policy{env: object{"requireReview": true}}, run: func(w *world) {
			w.begins()
			pr := w.propose("second")
			line := w.line(pr, opOf(pr))
			w.relay.route(w.repo.ID, always(lost))
			w.resting()
			review := must(w.forge.As(w.alice).Review(pr, "APPROVE", ""))(w.t)
			w.sweep()
			w.says(w.alice, pr, line) // within a minute, so GitLab's update time does not move
			w.sweep()
			w.noted(pr, "Approved by")
			w.resting()
			if err := w.forge.As(w.alice).Dismiss(review); err != nil {
				w.t.Fatal(err)
			}
			w.sweep()
			w.unapproved(pr)
			w.resting()
			sha := must(w.repo.Commit("main", map[string]string{"README.md": "Pushed.\n"}, w.alice))(w.t)
			for range 3 {
				w.forge.Pass(5 * time.Minute)
				w.sweep()
			}
			w.green(sha)
			w.sweep()
			w.awaitTag("green", sha)
		}},
		{name: "a sweep finds a request for changes whose webhook was lost", soak: true, alone: &setup{}, run: func(w *world) {
			pr := w.propose("second")
			w.approved(pr)
			w.relay.route(w.repo.ID, always(lost))
			w.idle()
			must(w.forge.As(w.alice).Review(pr, "REQUEST_CHANGES", "No."))(w.t)
			w.forge.Pass(5 * time.Minute)
			w.sweep()
			w.noted(pr, "changes requested by")
		}},
		{name: "a low API budget pauses the sweep and serves commands", lacking: unmetered, alone: &setup{}, run: func(w *world) {
			pr := w.propose("second")
			w.line(pr, opOf(pr))
			w.sweep() // a branch's first reconciliation lists the pull requests too
			w.forge.SetBudget(100)
			w.sweep() // lets the server see its remaining rate limit
			w.sweep()
			w.eventually("the sweep to pause", func() bool { return w.about("sweep paused") != "" })
			w.forge.ResetCounts()
			w.approved(pr)
			w.sweep()
			if n := w.listings(); n != 0 {
				w.t.Errorf("the sweep listed the pull requests %d times", n)
			}
			w.forge.Pass(time.Hour)
			w.handled(pr) // lets the server see the new time
			w.sweep()
			w.eventually("the sweep to resume", func() bool { return w.listings() > 0 })
		}},
	}
}

func (w *world) listings() int {
	return w.forge.Count("GET", "/pulls") + w.forge.Count("GET", "/merge_requests")
}

// resting lets time pass until sweeps only list the pull requests.
func (w *world) resting() {
	w.t.Helper()
	for range 12 {
		w.forge.Pass(3 * time.Minute)
		w.sweep()
		w.forge.ResetCounts()
		w.sweep()
		routes := w.forge.Requests()
		maps.DeleteFunc(routes, func(route string, _ int) bool { return strings.HasPrefix(route, "GIT ") })
		if len(routes) == 1 && w.listings() > 0 {
			return
		}
	}
	w.t.Fatalf("idle sweeps still request %v", w.forge.Requests())
}
