//go:build soak

package app_test

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestTheChangesOfACommitThatWaitsStayPartOfTheNext(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	defer w.serve()()
	first := w.propose("net", "net", "10.0.0.0/16", "10.1.0.0/16")
	w.awaitStatus(first.Head(), "chant/plan", "success", "planned")
	w.green(w.merge(first))
	w.awaitStatus(first.Head(), "chant/apply", "pending", "not covered")
	second := w.proposeFiles("quiet", map[string]string{
		"roots/app/main.tf": strings.ReplaceAll(w.main("roots/app/main.tf"), "listens in", "serves"),
	})
	w.approved(second, "pr-2")
	merge := w.merge(second)
	w.green(merge)
	w.awaitStatus(second.Head(), "chant/apply", "pending", "not covered")
	must(t)(w.Forge.As(w.Alice).Comment(second, w.approveLineOf(second, "green-"+merge[:12])))
	w.await("net's change", func() bool { got, err := w.Applied("net", "network"); return err == nil && got == "10.1.0.0/16" })
}

// An output that changes with every apply costs its reader one more approval, of the current value. The upstream root
// is not applied again at that commit, or the approved value would be replaced each time.
func TestAnOutputThatMovesWithEveryApplyTakesOneRound(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	defer w.serve()()
	pr := w.proposeFiles("stamp", map[string]string{
		"roots/net/main.tf": w.main("roots/net/main.tf") + "output \"stamp\" {\n  value = timestamp()\n}\n",
		"roots/app/main.tf": w.main("roots/app/main.tf") + "variable \"stamp\" {\n  type = string\n}\nresource \"terraform_data\" \"stamp\" {\n  input = var.stamp\n}\n",
		"app.component.json": strings.Replace(w.main("app.component.json"), `"vars": { `,
			`"vars": { "stamp": { "stackOutput": { "stack": "net", "name": "stamp" } }, `, 1),
	})
	w.approved(pr, "pr-1")
	merge := w.merge(pr)
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "waits: 1 root held back, approval at pr-apply-round-2")
	must(t)(w.Forge.As(w.Alice).Comment(pr, w.approveLineOf(pr, "green-"+merge[:12]+" pr-apply-round-2")))
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.await("one apply before the round and one of it", func() bool { return w.completed("apply") == 2 })
}

// Before any apply, changes are counted from the commit at which recording began.
func TestWhatMergedBeforeTheFirstGreenCommitIsAppliedWithIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	defer w.serve()()
	first := w.propose("wider", "app", "listens in", "serves")
	w.approved(first, "pr-1")
	w.merge(first)
	second := w.proposeFiles("docs", map[string]string{"NOTES.md": "Nothing to deploy.\n"})
	w.green(must(t)(second.Merge("merge", w.Alice)).(string))
	w.awaitStatus(first.Head(), "chant/apply", "success", "applied")
	w.holds("app", "service", "serves 10.0.0.0/16")
}

func TestAReadThatFailsOnceBeforeTheFirstStepDelaysTheApplyOnly(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	defer w.serve()()
	pr := w.propose("wider", "app", "listens in", "serves")
	w.approved(pr, "pr-1")
	w.Forge.Faults.Fail(w.onceDecided(), 502, 1)
	w.green(w.merge(pr))
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("app", "service", "serves 10.0.0.0/16")
	if left, _ := filepath.Glob(filepath.Join(w.Dir, "server", "runs", "apply-*")); len(left) > 1 {
		t.Errorf("directories of runs that are over: %v", left)
	}
}
