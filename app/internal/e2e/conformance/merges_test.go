//go:build e2e || soak

package conformance_test

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges/forgetest"
)

// recordOf waits for the merge record of a commit.
func (w *world) recordOf(sha string) record.Merge {
	w.t.Helper()
	var text string
	w.eventually("the record of "+sha, func() bool {
		text, _ = w.repo.ReadFile("chant/lifecycle", record.MergePath("", "prod", sha))
		return text != ""
	})
	return must(record.ParseMerge([]byte(text)))(w.t)
}

// rebasesThree merges three commits, of which the first does not plan and the last changes no root.
func (w *world) rebasesThree(method string) {
	for _, files := range []map[string]string{{mainTF: "# to do\n"}, to("second"), {"README.md": "Second.\n"}} {
		must(w.repo.Commit("three", files, w.bob))(w.t)
	}
	base := must(w.repo.Commit("main", map[string]string{"NOTICE": "Moved.\n"}, w.alice))(w.t)
	pr := must(w.repo.OpenPullRequest(w.bob, "three", "main", "Three commits"))(w.t)
	w.approved(pr)
	sha := must(pr.Merge(method, w.alice))(w.t)
	if m := w.recordOf(sha); m.Base != base || m.Approved == nil {
		w.t.Fatalf("got %+v, want it approved and measured from %s", m, base)
	}
	w.green(sha)
	w.noted(pr, ": applied")
	w.holds("second")
}

func (w *world) addsResource(name string) *forgetest.Pull {
	must(w.repo.Commit(name, map[string]string{"roots/app/" + name + ".tf": `resource "terraform_data" "` + name + `" {}` + "\n"}, w.bob))(w.t)
	return must(w.repo.OpenPullRequest(w.bob, name, "main", "Add "+name))(w.t)
}

func mergeCases() []conform {
	const once, noTrain = "it does not depend on the forge", "it has no merge trains"
	return []conform{
		{name: "a merge is recorded with its pull request before the forge links them", run: func(w *world) {
			pr := w.propose("second")
			w.approved(pr)
			m := w.recordOf(must(pr.Merge("squash", w.carol))(w.t))
			if m.Approved == nil || m.MergedBy != w.instance().Principal("carol") {
				w.t.Errorf("got %+v, want it approved and merged by carol", m)
			}
		}},
		{name: "a merge that looked like a push excludes its author and is completed", soak: true, policy: policy{env: object{"requireReview": true}}, run: func(w *world) {
			pr := w.propose("second")
			must(w.forge.As(w.carol).Review(pr, "APPROVE", ""))(w.t)
			w.reacted(pr, w.says(w.carol, pr, w.line(pr, opOf(pr))), "+1")
			sha, finish, err := pr.BeginSquash(w.alice)
			if m := w.recordOf(must(sha, err)(w.t)); !m.Direct() || !slices.Contains(m.Authors, w.instance().Principal("bob")) {
				w.t.Errorf("got %+v, want a direct push by bob", m)
			}
			w.green(sha)
			w.status(sha, "chant/apply", "pending", "approval")
			must(sha, finish())(w.t)
			w.noted(pr, ": applied")
			w.holds("second")
		}},
		{name: "a rebase merge of several commits is the first apply", soak: true, run: func(w *world) { w.rebasesThree("rebase") }},
		{name: "a fast-forward merge train is matched with its merge request", lacking: lacking{engine.GitHub: noTrain, engine.Forgejo: noTrain}, run: func(w *world) {
			w.rebasesThree("train")
		}},
		{name: "an approval outlasts an approved merge but not a push", soak: true, policy: policy{real: true}, lacking: lacking{engine.GitLab: once, engine.Forgejo: once}, run: func(w *world) {
			first, second := w.addsResource("a"), w.addsResource("b")
			w.approved(first)
			w.approved(second)
			w.green(w.merges(first, "squash"))
			w.noted(second, "which covers this one")
			third := w.addsResource("c")
			w.approved(third)
			w.green(w.merges(second, "merge"))
			w.status(second.Head(), "chant/apply", "success", "applied: ")
			must(w.repo.Commit("main", map[string]string{"roots/app/locals.tf": "locals {}\n"}, w.alice))(w.t)
			w.status(third.Head(), "chant/plan", "success", "needs a new approval")
			w.answered(third, w.says(w.bob, third, "chant explain"), "roots/app/locals.tf")
			w.answered(third, w.says(w.bob, third, "chant revoke pr-3 pr-aply"), "nothing was revoked")
			if text := w.note(third); !strings.Contains(text, "roots/app/locals.tf") || !strings.Contains(text, "/compare/") || strings.Contains(text, "Approved by") {
				w.t.Errorf("the note does not say why the approval is lost:\n%s", text)
			}
		}},
	}
}
