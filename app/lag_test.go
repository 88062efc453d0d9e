//go:build e2e || soak

package app_test

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/forges/forgetest"
)

// never is more reads than any test makes.
const never = 1 << 20

func newReviewWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t)
	w.declare(`"applyOnMerge": true`, `"applyOnMerge": true, "approveOnReview": true, "applyBy": "root"`)
	// As the first commit, because a pushed change of the rules would need an approval.
	first := gittest.Run(t, w.Repo.Dir(), "commit-tree", "-m", "Declare", "main^{tree}")
	must(t)(nil, w.Repo.ForcePush("main", strings.TrimSpace(first), w.Alice))
	must(t)(w.Repo.Commit("main", map[string]string{"NOTES.md": "Recording begins here.\n"}, w.Alice))
	return w
}

func (w *world) review(pr *forgetest.Pull) forgetest.Review {
	return forgetest.Must(w.Forge.As(w.Alice).Review(pr, "APPROVE", ""))
}

func (w *world) awaitText(text string) {
	w.t.Helper()
	w.await(text, func() bool { return strings.Contains(w.notes(), text) })
}

func TestWhatTheForgeShowsLateStillCounts(t *testing.T) {
	t.Parallel()
	w := newReviewWorld(t)
	defer w.serveTuned(tuning{readLag: time.Nanosecond})()

	// A review that appears only after its merge was recorded.
	first := w.propose("first", "app", "listens in", "serves")
	w.idle()
	w.Forge.LagReads(never)
	w.review(first)
	w.green(w.merge(first))
	w.awaitStatus(first.Head(), "chant/apply", "pending", "approval")
	w.Forge.LagReads(0)
	w.sweep()
	w.awaitStatus(first.Head(), "chant/apply", "success", "applied")

	// A revoke holds the merge until it is read.
	second := w.propose("second", "app", "serves", "answers in")
	w.idle()
	w.review(second)
	w.idle()
	w.Forge.LagReads(never)
	w.said(second, "chant revoke")
	w.awaitText("A webhook announced the revoke by `alice` on #2")
	merge := forgetest.Must(second.Merge("squash", w.Alice))
	w.green(merge)
	for _, sha := range []string{second.Head(), merge} {
		w.awaitStatus(sha, "chant/apply", "pending", "held: cannot read the revoke by alice on #2")
	}
	w.Forge.LagReads(0)
	w.sweep()
	line := w.approveLineOf(second, "green-"+merge[:12])
	w.awaitText("**Resolved:** applies no longer wait")
	w.holds("app", "service", "serves 10.0.0.0/16")

	// A freeze comes during the apply and is never readable. It stops the next step, until somebody asks.
	var once sync.Once
	w.Forge.Faults.Fail(forgetest.Match{Path: "/collaborators/", When: func() bool {
		if attempt, _ := w.Repo.ReadFile("chant/lifecycle", "_green-applies/prod.attempt.json"); strings.Contains(attempt, merge) {
			once.Do(func() {
				w.Forge.LagReads(never)
				freeze := forgetest.Must(w.Forge.As(w.Bob).Comment(first, "chant freeze prod --reason wait"))
				if err := errors.Join(w.Forge.As(w.Bob).DeleteComment(freeze), w.Forge.Quiesce(w.ctx)); err != nil {
					t.Error(err)
				}
			})
		}
		return false
	}}, 500, 1)
	w.said(second, line)
	w.awaitStatus(second.Head(), "chant/apply", "pending", "held: cannot read the freeze by bob on #1")
	w.holds("app", "service", "serves 10.0.0.0/16")
	w.Forge.LagReads(0)
	w.awaitAnswer(second, w.said(second, "chant apply"), "no longer wait for the freeze")
	w.awaitStatus(second.Head(), "chant/apply", "success", "applied")
	w.holds("app", "service", "answers in 10.0.0.0/16")
}
