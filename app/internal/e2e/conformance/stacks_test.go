//go:build e2e || soak

package conformance_test

import (
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/forgetest"
)

// stack opens bob's change to "second", and on it carol's change to "third".
func (w *world) stack() (s *forgetest.Stack, lower, upper *forgetest.Pull) {
	w.t.Helper()
	lower = w.propose("second")
	if err := w.repo.ForcePush("upper", lower.Head(), w.carol); err != nil {
		w.t.Fatal(err)
	}
	must(w.repo.Commit("upper", to("third"), w.carol))(w.t)
	upper = must(w.repo.OpenPullRequest(w.carol, "upper", "to-second", "Change to third"))(w.t)
	s = w.repo.Stack(w.carol, lower, upper)
	w.planned(lower)
	w.planned(upper)
	return s, lower, upper
}

func stacks() []conform {
	onlyGitHub := allBut(engine.GitHub, "only GitHub has stacks")
	var all []conform
	for _, c := range [][2]string{{forgetest.MergeAsOne, "merged as part of #2"}, {"merge", "superseded"}, {"squash", "superseded"}} {
		method, ofLower := c[0], c[1]
		all = append(all, conform{name: "approvals cover a stack that lands by " + method, soak: method != "squash", lacking: onlyGitHub, run: func(w *world) {
			s, lower, upper := w.stack()
			w.approved(lower)
			w.approved(upper)
			w.green(must(s.Merge(upper, method, w.alice))(w.t))
			w.applied(upper, "third")
			w.status(lower.Head(), "chant/apply", "success", ofLower)
		}})
	}
	return append(all, []conform{
		{name: "a lower approval does not cover a stack", soak: true, lacking: onlyGitHub, run: func(w *world) {
			s, lower, upper := w.stack()
			w.approved(lower)
			sha := must(s.Merge(upper, "merge", w.alice))(w.t)
			w.green(sha)
			line := w.line(upper, greenOp(sha))
			w.holds("first")
			w.says(w.alice, upper, line)
			w.applied(upper, "third")
		}},
		{name: "a stack lands layer by layer", soak: true, lacking: onlyGitHub, run: func(w *world) {
			s, lower, upper := w.stack()
			w.approved(lower)
			w.green(must(s.Merge(lower, "squash", w.alice))(w.t))
			w.applied(lower, "second")
			w.planned(upper)
			w.noted(upper, `"second"`)
			w.approved(upper)
			w.green(must(s.Merge(upper, "squash", w.alice))(w.t))
			w.applied(upper, "third")
		}},
		{name: "a lower layer's author cannot approve an upper one", lacking: onlyGitHub, policy: policy{env: object{"requireReview": true}}, run: func(w *world) {
			_, _, upper := w.stack()
			w.answered(upper, w.says(w.bob, upper, w.line(upper, opOf(upper))), "author")
		}},
	}...)
}
