//go:build e2e || soak

package conformance_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
)

// mostReads is how many requests to the forge a reconciliation may make if nothing has changed.
const mostReads = 3

// numbers are the cases that count requests, each with a forge of its own.
func numbers() []conform {
	return []conform{
		{name: "a settle that changes nothing writes nothing and reads 3 times at most", alone: &setup{}, run: func(w *world) {
			pr := w.propose("second")
			w.approved(pr)
			if reads := w.settledQuietly(); len(reads) > mostReads {
				w.t.Errorf("%d reads: %s", len(reads), strings.Join(reads, ", "))
			}
		}},
		{name: "a settle under the review rule that changes nothing writes nothing and reads 3 times at most", soak: true, alone: &setup{}, policy: policy{env: object{"requireReview": true}}, run: func(w *world) {
			pr := w.propose("second")
			line := w.line(pr, opOf(pr))
			if reads := w.settledQuietly(); len(reads) > 1 {
				w.t.Errorf("%d reads with no approval to judge: %s", len(reads), strings.Join(reads, ", "))
			}
			must(w.forge.As(w.alice).Review(pr, "APPROVE", line))(w.t)
			w.noted(pr, "Approved by")
			if reads := w.settledQuietly(); len(reads) > mostReads {
				w.t.Errorf("%d reads: %s", len(reads), strings.Join(reads, ", "))
			}
		}},
	}
}

// settledQuietly has an unchanged pull request reconciled, and returns the requests that this made to the forge.
func (w *world) settledQuietly() []string {
	w.t.Helper()
	var opened post
	for _, p := range w.relay.handed(w.repo.ID) {
		if is[engine.ChangeUpdated](p) {
			opened = p
		}
	}
	for range 2 { // the first round fills the caches
		w.idle()
		w.forge.ResetCounts()
		settled := w.jobs("settle")
		w.refused(w.relay.target, renamed(opened, fmt.Sprintf("once-more-%d", settled)), 202, "queued")
		w.eventually("the settle", func() bool { return w.jobs("settle") > settled })
	}
	var reads []string
	for route, n := range w.forge.Requests() {
		switch method, _, _ := strings.Cut(route, " "); method {
		case http.MethodGet, http.MethodHead:
			reads = append(reads, slices.Repeat([]string{route}, n)...)
		case "GIT":
		default:
			if route == "POST /graphql" { // a query
				reads = append(reads, slices.Repeat([]string{route}, n)...)
				continue
			}
			w.t.Errorf("%d %s, and nothing was to write", n, route)
		}
	}
	w.t.Logf("reads of %s: %s", w.kind, strings.Join(reads, ", "))
	return reads
}
