//go:build e2e || soak

package app_test

import (
	"path/filepath"
	"testing"
)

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
