//go:build soak

package soundness_test

import "testing"

// A pull request's plan still forms groups, but with wave gates no group is applied: each wave is planned and decided
// by itself.
func TestUnderAWaveGateNoGroupIsApplied(t *testing.T) {
	t.Parallel()
	p := waveGated(root{name: "net", tf: plain("one")}, root{name: "app", tf: reader, vars: readsFrom("net")})
	p.groups = true
	w := newWorld(t, p, settings{})
	w.start()
	pr := w.propose("two", map[string]string{"roots/net/main.tf": plain("two"), "roots/app/main.tf": reader + "# two\n"})
	w.awaitNote(pr, "planned with `app` as one group")
	w.approved(pr)
	merge := w.merged(pr, "merge")
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("net", "two")
	w.holds("app", "reads two")
	if n := w.tool.runs("apply"); n != 2 {
		t.Fatalf("terraform applied %d times, want once a wave", n)
	}
	w.awaitNote(pr, "(wave-gate)")
	w.awaitNote(pr, "| 2 | `release-wave-2` | applied | the approved plan, which covers it |")
}

// A failed member blocks what reads from it; the next wave applies the rest.
func TestAFailedMemberLeavesTheRestOfTheNextWave(t *testing.T) {
	t.Parallel()
	bad := header + "resource \"terraform_data\" \"service\" {\n  input = \"two\"\n  provisioner \"local-exec\" {\n    command = \"exit 1\"\n  }\n}\n"
	w := newWorld(t, waveGated(
		root{name: "bad", tf: plain("one")}, root{name: "below", tf: plain("one"), after: []string{"bad"}},
		root{name: "beside", tf: plain("one")}, root{name: "next", tf: plain("one"), after: []string{"beside"}},
	), settings{})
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
	w.awaitNote(pr, "| 2 | `release-wave-2` | failed |")
	if got := w.applied("prod"); got != "" {
		t.Errorf("the ledger says %s was applied", got)
	}
}
