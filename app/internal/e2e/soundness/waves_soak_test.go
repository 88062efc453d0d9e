//go:build soak

package soundness_test

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

// An approval that becomes invalid while a wave runs stops the next one.
func TestAnApprovalThatFallsBetweenWavesStopsTheNext(t *testing.T) {
	t.Parallel()
	falls := []struct {
		how    string
		review bool
		fall   func(w *world, pr *forgetest.Pull, r forgetest.Review)
	}{
		{how: "revoked", fall: func(w *world, pr *forgetest.Pull, _ forgetest.Review) {
			w.Forge.Advance(2e9)
			c := must(w.Forge.As(w.Bob).Comment(pr, "chant revoke "+opOf(pr)+" pr-apply"))(w.t)
			w.awaitReaction(c, "+1")
		}},
		{how: "its author may no longer write", fall: func(w *world, _ *forgetest.Pull, _ forgetest.Review) {
			w.Repo.SetPermission(w.Alice, "read")
		}},
		{how: "its review was dismissed", review: true, fall: func(w *world, _ *forgetest.Pull, r forgetest.Review) {
			if err := w.Forge.As(w.Bob).Dismiss(r); err != nil {
				w.t.Fatal(err)
			}
		}},
	}
	for _, f := range falls {
		t.Run(f.how, func(t *testing.T) {
			t.Parallel()
			p := project{roots: []root{{name: "first", tf: plain("one")}, {name: "second", tf: plain("one"), after: []string{"first"}}}}
			if f.review {
				p.more = object{"security": []string{"review-rules"}}
			}
			w := newWorld(t, p, settings{})
			w.start()
			pr := w.propose("two", map[string]string{"roots/first/main.tf": plain("two"), "roots/second/main.tf": plain("two")})
			review := must(w.Forge.As(w.Alice).Review(pr, "APPROVE", w.line(pr, opOf(pr))))(t)
			w.awaitNote(pr, "Approved by")
			merge := w.merged(pr, "merge")
			running := w.tool.at(t, "apply", "start")
			w.green(merge)
			running.wait(w.ctx)
			f.fall(w, pr, review)
			running.release()
			w.awaitStatus(pr.Head(), "chant/apply", "pending", "not covered")
			w.holds("first", "two")
			w.holds("second", "")
			if n := w.tool.runs("apply"); n != 1 {
				t.Errorf("terraform applied %d times, want once", n)
			}
			if got := w.applied("prod"); got != "" {
				t.Errorf("the ledger says %s was applied", got)
			}
		})
	}
}

// A run that another replica took over during a wave starts no further step of its saved plan. It plans again.
func TestARunTakenOverBetweenWavesStartsNoMoreOfItsPlan(t *testing.T) {
	t.Parallel()
	w := newWorld(t, project{roots: []root{{name: "first", tf: plain("one")}, {name: "second", tf: plain("one"), after: []string{"first"}}}}, settings{})
	w.start()
	pr := w.propose("two", map[string]string{"roots/first/main.tf": plain("two"), "roots/second/main.tf": plain("two")})
	w.approved(pr)
	merge := w.merged(pr, "merge")
	running := w.tool.at(t, "apply", "start")
	w.green(merge)
	running.wait(w.ctx)
	planned := w.tool.runs("plan")
	w.takeOver()
	running.release()
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("first", "two")
	w.holds("second", "two")
	if n := w.tool.runs("plan") - planned; n == 0 {
		t.Error("the second wave applied the plan of a run that was over")
	}
	if n := w.tool.runs("apply"); n != 2 {
		t.Errorf("terraform applied %d times, want once each", n)
	}
}

// A member that fails blocks what depends on it and nothing else, and the commit
// is not recorded as applied.
func TestAFailedMemberBlocksOnlyWhatDependsOnIt(t *testing.T) {
	t.Parallel()
	bad := header + "resource \"terraform_data\" \"service\" {\n  input = \"two\"\n  provisioner \"local-exec\" {\n    command = \"exit 1\"\n  }\n}\n"
	w := newWorld(t, project{roots: []root{
		{name: "bad", tf: plain("one")}, {name: "below", tf: plain("one"), after: []string{"bad"}},
		{name: "beside", tf: plain("one")}, {name: "next", tf: plain("one"), after: []string{"beside"}},
	}}, settings{})
	w.start()
	pr := w.propose("two", map[string]string{
		"roots/bad/main.tf": bad, "roots/below/main.tf": plain("two"), "roots/beside/main.tf": plain("two"), "roots/next/main.tf": plain("two"),
	})
	w.approved(pr)
	merge := w.merged(pr, "merge")
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "failure", "bad")
	w.holds("beside", "two")
	w.holds("next", "two")
	w.holds("below", "")
	if got := w.applied("prod"); got != "" {
		t.Errorf("the ledger says %s was applied", got)
	}
	if status := w.Repo.Status(pr.Head(), "chant/apply").Description; !strings.Contains(status, "1 blocked") {
		t.Errorf("the status says %q", status)
	}
	repair := w.propose("repair", tf("bad", plain("three")))
	w.approved(repair)
	merge = w.merged(repair, "merge")
	w.green(merge)
	w.awaitStatus(repair.Head(), "chant/apply", "success", "applied")
	w.holds("bad", "three")
	w.holds("below", "two")
}
