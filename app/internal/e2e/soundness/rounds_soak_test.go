//go:build soak

package soundness_test

import "testing"

// In a chain of roots that read unknown outputs, one merge takes one round for each link, and each root applies once.
func TestAChainOfReadsTakesOneRoundALink(t *testing.T) {
	t.Parallel()
	w := newWorld(t, project{roots: []root{
		{name: "net", tf: plain("one")}, {name: "app", tf: passing, vars: readsFrom("net")}, {name: "edge", tf: reader, vars: readsFrom("app")},
	}}, settings{})
	w.start()
	pr := w.propose("two", map[string]string{
		"roots/net/main.tf": plain("two"), "roots/app/main.tf": passing + "# two\n", "roots/edge/main.tf": reader + "# two\n",
	})
	w.approved(pr)
	merge := w.merged(pr, "merge")
	w.green(merge)
	w.awaitRound(pr, "pr-apply-round-2")
	w.holds("net", "two")
	w.holds("app", "")
	w.approveRound(pr, merge, "pr-apply-round-2")
	w.awaitRound(pr, "pr-apply-round-3")
	w.holds("app", "reads two")
	w.holds("edge", "")
	w.awaitNote(pr, "`edge` reads `app.value`: planned with a value not known yet, now `\"on from two\"`")
	w.approveRound(pr, merge, "pr-apply-round-3")
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied: 3 roots, 3 resources changed")
	w.awaitNote(pr, "| `net` | applied | 1 | 0 | 0 | 0 | #1")
	w.holds("edge", "reads on from two")
	if n := w.tool.runs("apply"); n != 3 {
		t.Errorf("terraform applied %d times, want once each", n)
	}
	if got := w.applied("prod"); got != merge {
		t.Errorf("the ledger says %q was applied, want %q", got, merge)
	}
}

// The server is killed while a round is planned, and again while it applies. Nothing applies twice, and the round is
// asked for and approved once.
func TestAServerKilledBetweenPassesCarriesTheNextOneOn(t *testing.T) {
	t.Parallel()
	w := newWorld(t, project{roots: []root{{name: "net", tf: plain("one")}, {name: "app", tf: reader, vars: readsFrom("net")}}}, settings{})
	w.start()
	pr := w.propose("two", map[string]string{"roots/net/main.tf": plain("two"), "roots/app/main.tf": reader + "# two\n"})
	w.approved(pr)
	merge := w.merged(pr, "merge")
	applied := w.tool.at(t, "apply", "end")
	w.green(merge)
	applied.wait(w.ctx)
	planning := w.tool.at(t, "plan", "start") // the plan of the root that was held back
	applied.release()
	planning.wait(w.ctx)
	w.server.kill()
	planning.release()
	w.start()
	w.awaitRound(pr, "pr-apply-round-2")
	w.holds("net", "two")
	w.holds("app", "")

	applying := w.tool.at(t, "apply", "start")
	w.approveRound(pr, merge, "pr-apply-round-2")
	applying.wait(w.ctx)
	w.server.kill()
	w.start()
	applying.release() // Terraform survives, and the next server sees it end
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("app", "reads two")
	if n := w.tool.runs("apply"); n != 2 {
		t.Errorf("terraform applied %d times, want once each", n)
	}
	if n := len(w.approvals("green-" + merge[:12])); n != 1 {
		t.Errorf("%d approvals of the round, want one", n)
	}
}

// An approval of a round that is revoked while the round runs stops its next wave,
// and what is left is asked again.
func TestARoundThatIsRevokedWhileItRunsStopsAndAsksAgain(t *testing.T) {
	t.Parallel()
	w := newWorld(t, project{roots: []root{
		{name: "net", tf: plain("one")}, {name: "app", tf: reader, vars: readsFrom("net")},
		{name: "edge", tf: reader, vars: readsFrom("net"), after: []string{"app"}},
	}}, settings{})
	w.start()
	pr := w.propose("two", map[string]string{
		"roots/net/main.tf": plain("two"), "roots/app/main.tf": reader + "# two\n", "roots/edge/main.tf": reader + "# two\n",
	})
	w.approved(pr)
	merge := w.merged(pr, "merge")
	w.green(merge)
	w.awaitRound(pr, "pr-apply-round-2")
	running := w.tool.at(t, "apply", "start")
	w.approveRound(pr, merge, "pr-apply-round-2")
	running.wait(w.ctx)
	w.Forge.Advance(2e9)
	revoked := must(w.Forge.As(w.Bob).Comment(pr, "chant revoke green-"+merge[:12]+" pr-apply-round-2"))(t)
	w.awaitReaction(revoked, "+1")
	running.release()
	w.awaitRound(pr, "pr-apply-round-3")
	w.holds("app", "reads two")
	w.holds("edge", "")
	w.approveRound(pr, merge, "pr-apply-round-3")
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("edge", "reads two")
	if n := w.tool.runs("apply"); n != 3 {
		t.Errorf("terraform applied %d times, want once each", n)
	}
}
