//go:build e2e || soak

package conformance_test

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/forgetest"
)

func (w *world) pushRules(rules forgetest.PushRules) {
	w.t.Helper()
	if err := w.repo.SetPushRules(rules); err != nil {
		w.t.Fatal(err)
	}
}

// rejectedPushes are the cases in which the forge refuses a push.
func rejectedPushes() []conform {
	return []conform{
		{name: "a rejected tag is reported, and other tags are still pushed", soak: true, lacking: allBut(engine.GitHub, "only GitHub guards workflow files"), run: func(w *world) {
			workflow := func(text string) {
				must(w.repo.Commit("main", map[string]string{".github/workflows/ci.yml": text}, w.alice))(w.t)
			}
			older := must(w.repo.Commit("main", map[string]string{"README.md": "x"}, w.alice))(w.t)
			pr := w.propose("second")
			w.approved(pr)
			workflow("on: push")
			sha := w.merges(pr, "merge")
			workflow("on: [push]")
			w.green(sha)
			w.watch.Busy = true
			w.status(pr.Head(), "chant/apply", "failure", "tag push rejected")
			w.noted(pr, "without `workflows` permission")
			w.answered(pr, w.says(w.alice, pr, "chant explain"), "Grant chant write permission for workflows")
			w.green(older)
			w.awaitTag("green", older)
			workflow("on: push")
			w.watch.Busy = false
			w.applied(pr, "second")
		}},
		{name: "rejected ledger and lease pushes are reported and retried", lacking: allBut(engine.GitLab, "only GitLab has push rules"), run: func(w *world) {
			protect := func(prefix string) {
				w.pushRules(forgetest.PushRules{Protected: prefix, Message: "GitLab: ask @ops", OwnCommits: true})
			}
			pr := w.propose("second")
			line := w.line(pr, opOf(pr))
			protect("refs/heads/chant/")
			w.says(w.alice, pr, line)
			w.watch.Busy = true
			w.eventually("the reply", func() bool {
				return slices.ContainsFunc(w.repo.Comments(pr.Number), func(c forgetest.Comment) bool {
					return strings.Contains(c.Body, "Not recorded yet") && strings.Contains(c.Body, "```\nGitLab: ask @ops\n")
				})
			})
			protect("")
			w.noted(pr, "Approved by")
			w.eventually("the reply to be resolved", func() bool {
				return slices.ContainsFunc(w.repo.Comments(pr.Number), func(c forgetest.Comment) bool { return strings.Contains(c.Body, "**Resolved:**") })
			})

			protect("refs/heads/chant/")
			sha := must(pr.Merge("merge", w.alice))(w.t)
			w.status(pr.Head(), "chant/apply", "failure", "ledger push rejected: GitLab: ask")
			protect("refs/chant/")
			w.green(sha)
			w.status(pr.Head(), "chant/apply", "failure", "lease push rejected: GitLab: ask")
			protect("")
			w.watch.Busy = false
			w.applied(pr, "second")
		}},
	}
}
