//go:build soak

package soundness_test

import (
	"strings"
	"testing"
)

// A pull request cannot loosen the rules of its own gate.
func TestAPullRequestCannotLetItsAuthorApprove(t *testing.T) {
	t.Parallel()
	p := oneRoot()
	env := func(who ...string) []object {
		return []object{{"name": "prod", "branch": "main", "applyOnMerge": true, "approvers": who}}
	}
	w := newWorld(t, p, settings{})
	alice, bob := w.principal("alice"), w.principal("bob")
	p.envs = env(alice)
	must(w.Repo.Commit("main", w.files(p), w.Alice))(t)
	// Add a commit, so that the pull request's base has the rule whenever the server first records the branch.
	must(w.Repo.Commit("main", map[string]string{"README.md": "infra\n"}, w.Alice))(t)
	w.start()

	p.envs = env(alice, bob)
	changes := w.files(p)
	changes["roots/app/main.tf"] = plain("two")
	pr := w.propose("two", changes)
	line := w.line(pr, opOf(pr))
	c := must(w.Forge.As(w.Bob).Comment(pr, line))(t)
	w.awaitReaction(c, "confused")
	merge := w.merged(pr, "merge")
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "not covered")
	c = must(w.Forge.As(w.Bob).Comment(pr, w.line(pr, "green-"+merge[:12])))(t)
	w.awaitReaction(c, "confused")
	w.holds("app", "")
	must(w.Forge.As(w.Alice).Comment(pr, w.line(pr, "green-"+merge[:12])))(t)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")

	// The new approver counts only after the earlier one has approved that change.
	accept := w.propose("accept", map[string]string{"chant.workspace.json": changes["chant.workspace.json"] + "\n"})
	line = w.line(accept, opOf(accept))
	w.awaitNote(accept, "Needs 1 of `@alice`.")
	w.awaitReaction(must(w.Forge.As(w.Bob).Comment(accept, line))(t), "confused")
	w.awaitReaction(must(w.Forge.As(w.Alice).Comment(accept, line))(t), "+1")
	w.green(w.merged(accept, "merge"))
	w.awaitStatus(accept.Head(), "chant/apply", "success", "")
	next := w.propose("three", tf("app", plain("three")))
	must(w.Forge.As(w.Bob).Comment(next, w.line(next, opOf(next))))(t)
	w.awaitNote(next, "Approved by")
}

// principal is how the ledger names an account of this world's forge.
func (w *world) principal(login string) string { return "github@" + w.proxy.listen + ":" + login }

// Two environments on one branch have equal plans, but an approval of one must not open the other's gate.
func TestAnApprovalOfStagingOpensNoProduction(t *testing.T) {
	t.Parallel()
	p := oneRoot()
	p.envs = []object{
		{"name": "staging", "branch": "main", "components": []string{"*"}, "gate": "staging-apply"},
		{"name": "prod", "branch": "main", "components": []string{"*"}, "applyOnMerge": true},
	}
	w := newWorld(t, p, settings{})
	w.start()
	pr := w.propose("two", tf("app", plain("two")))
	staging := w.lineIn(pr, "staging", opOf(pr))
	prod := w.line(pr, opOf(pr))
	digest := func(line string) string { return approveLine.FindStringSubmatch(line)[3] }
	if digest(staging) != digest(prod) {
		t.Fatalf("the plans differ, so this proves nothing: %s and %s", staging, prod)
	}
	vague := must(w.Forge.As(w.Alice).Comment(pr, "chant approve --plan "+digest(prod)))(t)
	w.awaitReaction(vague, "confused")
	must(w.Forge.As(w.Alice).Comment(pr, staging))(t)
	w.await("the approval of staging", func() bool { return strings.Contains(w.noteOf(pr, "staging"), "Approved by") })
	if strings.Contains(w.note(pr), "Approved by") {
		t.Error("prod counts the approval of staging")
	}
	merge := must(pr.Merge("merge", w.Alice))(t)
	w.awaitStatus(pr.Head(), "chant/apply@prod", "pending", "waits for the checks")
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply@prod", "pending", "not covered")
	w.holds("app", "")
	must(w.Forge.As(w.Alice).Comment(pr, w.line(pr, "green-"+merge[:12])))(t)
	w.awaitStatus(pr.Head(), "chant/apply@prod", "success", "applied")
}
