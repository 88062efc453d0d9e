//go:build e2e || soak

package soundness_test

import "testing"

// With the review rule a round is opened by somebody who reviewed a pull request
// that changed one of its members and wrote none of the changes.
func TestWithTheReviewRuleAnAuthorOpensNoRound(t *testing.T) {
	t.Parallel()
	w := newWorld(t, project{
		more:  object{"security": []string{"review-rules"}},
		roots: []root{{name: "net", tf: plain("one")}, {name: "app", tf: reader, vars: readsFrom("net")}},
	}, settings{})
	carol := w.Forge.User("carol")
	w.Repo.SetPermission(carol, "write")
	w.start()
	pr := w.propose("two", map[string]string{"roots/net/main.tf": plain("two"), "roots/app/main.tf": reader + "# two\n"})
	review := must(w.Forge.As(w.Alice).Review(pr, "APPROVE", w.line(pr, opOf(pr))))(t)
	w.awaitNote(pr, "Approved by")
	merge := w.merged(pr, "merge")
	w.green(merge)
	w.awaitRound(pr, "pr-apply-round-2")
	w.awaitNote(pr, "who approved the pull request before its merge, not `@bob`")
	w.awaitReaction(w.approveRoundAs(w.Bob, pr, merge, "pr-apply-round-2"), "confused")
	w.awaitReaction(w.approveRoundAs(carol, pr, merge, "pr-apply-round-2"), "confused")
	if n := len(w.approvals("green-" + merge[:12])); n != 0 {
		t.Errorf("%d approvals of the round by its author and by who reviewed nothing", n)
	}
	if err := w.Forge.As(w.Bob).Dismiss(review); err != nil {
		t.Fatal(err)
	}
	w.awaitReaction(w.approveRoundAs(w.Alice, pr, merge, "pr-apply-round-2"), "confused")
	w.holds("app", "")
	must(w.Forge.As(w.Alice).Review(pr, "APPROVE", "It is right."))(t)
	w.awaitReaction(w.approveRoundAs(w.Alice, pr, merge, "pr-apply-round-2"), "+1")
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("app", "reads two")
	w.awaitNote(pr, "| `alice` |") // who let it apply, in its row
}
