//go:build e2e || soak

package soundness_test

import "testing"

// waveGated is an env that gates each wave after the first.
func waveGated(roots ...root) project {
	return project{envs: []object{{"name": "prod", "branch": "main", "applyOnMerge": true, "waveGate": "release"}}, roots: roots}
}

// Each wave is planned again when it is reached. It needs nothing if the approved plan covers it. Otherwise it waits at
// its gate, and no later wave applies.
func TestEachWaveIsDecidedWhenItIsReached(t *testing.T) {
	t.Parallel()
	w := newWorld(t, waveGated(
		root{name: "net", tf: plain("one")}, root{name: "app", tf: reader, vars: readsFrom("net")},
		root{name: "top", tf: plain("one"), after: []string{"app"}},
	), settings{})
	w.start()
	pr := w.propose("two", map[string]string{
		"roots/net/main.tf": plain("two"), "roots/app/main.tf": reader + "# two\n", "roots/top/main.tf": plain("two"),
	})
	w.approved(pr)
	merge := w.merged(pr, "merge")
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "waits: wave 2 needs approval at release-wave-2")
	w.holds("net", "two")
	w.holds("app", "")
	w.holds("top", "")
	w.awaitNote(pr, "| 3 | `release-wave-3` | not started |")
	w.approveRound(pr, merge, "release-wave-2")
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("app", "reads two")
	w.holds("top", "two")
	w.awaitNote(pr, "| 1 | `pr-apply` | applied |")
	w.awaitNote(pr, "| 3 | `release-wave-3` | applied | the approved plan, which covers it |")
	if n := w.tool.runs("apply"); n != 3 {
		t.Errorf("terraform applied %d times, want once each", n)
	}
	if got := w.applied("prod"); got != merge {
		t.Errorf("the ledger says %q was applied, want %q", got, merge)
	}
}
