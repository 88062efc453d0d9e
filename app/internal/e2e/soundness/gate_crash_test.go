//go:build e2e || soak

package soundness_test

import "strings"

// gated is the push of a fact about a green gate: nothing is applied yet, and
// what the apply is measured from is there.
func gated(w *world) func(request) bool { return attempt(w) }

// struck does something and lets faults strike one after the other.
func (w *world) struck(faults []fault, stimulus func()) {
	w.t.Helper()
	for _, f := range faults {
		w.strike(f, stimulus)
		stimulus = func() {}
	}
	w.resume()
	stimulus()
}

// answers counts what the app said besides its note.
func answers(w *world) int {
	n := 0
	for _, c := range w.Repo.Comments(1) {
		if strings.HasPrefix(c.Body, "<!-- chant-answer:") {
			n++
		}
	}
	return n
}
