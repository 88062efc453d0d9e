//go:build soak

package app_test

import (
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestOnlyAReviewFromBeforeTheMergeIsRecordedWithIt(t *testing.T) {
	t.Parallel()
	w := newReviewWorld(t)
	stop := w.serve()
	before, after := w.propose("before", "app", "listens in", "serves"), w.propose("after", "net", "10.0.0.0/16", "10.1.0.0/16")
	w.idle()
	stop()

	// The server is down, so it sees both reviews only when their pull requests are merged.
	w.review(before)
	w.Forge.Advance(2 * time.Second)
	approved := map[string]bool{forgetest.Must(before.Merge("squash", w.Alice)): true, forgetest.Must(after.Merge("squash", w.Alice)): false}
	w.review(after)
	defer w.serve()()
	w.idle()
	for merge, want := range approved {
		text := forgetest.Must(w.Repo.ReadFile("chant/lifecycle", record.MergePath("", "prod", merge)))
		if strings.Contains(text, `"status": "approved"`) != want {
			t.Errorf("approved should be %v in %s", want, text)
		}
	}
	if n := w.approvals("pr-2"); n != 0 {
		t.Errorf("the review after the merge gave %d approvals", n)
	}
}

func TestAnUnreadRevokeHoldsTheRecordOfAChangeOfTheRules(t *testing.T) {
	t.Parallel()
	for name, deleted := range map[string]bool{"read late": false, "deleted": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			defer w.serveTuned(tuning{readLag: time.Nanosecond})()
			const path = "chant.workspace.json"
			weaker := strings.Replace(forgetest.Must(w.Repo.ReadFile("main", path)), `"applyOnMerge"`, `"approveOnReview": true, "applyOnMerge"`, 1)
			must(t)(w.Repo.Commit("rules", map[string]string{path: weaker}, w.Bob))
			rules := forgetest.Must(w.Repo.OpenPullRequest(w.Bob, "rules", "main", "Let reviews approve"))
			later := w.propose("later", "app", "listens in", "serves")
			w.approved(rules, "pr-1")
			w.idle()

			w.Forge.LagReads(never)
			revoke := w.said(rules, "chant revoke")
			w.awaitText("A webhook announced the revoke by `alice` on #1")
			merge := forgetest.Must(rules.Merge("squash", w.Alice))
			must(t)(later.Merge("squash", w.Alice))
			for _, pr := range []*forgetest.Pull{rules, later} {
				w.awaitStatus(pr.Head(), "chant/apply", "pending", "held: cannot read the revoke by alice on #1")
			}
			w.idle()
			stored := func() (string, error) { return w.Repo.ReadFile("chant/lifecycle", record.MergePath("", "prod", merge)) }
			if text, err := stored(); err == nil {
				t.Fatalf("recorded during the hold: %s", text)
			}

			if deleted {
				must(t)(nil, w.Forge.As(w.Alice).DeleteComment(revoke))
			}
			w.Forge.LagReads(0)
			if deleted {
				w.awaitAnswer(later, w.said(later, "chant apply"), "no longer wait for the revoke")
			} else {
				w.sweep()
			}
			w.awaitStatus(later.Head(), "chant/apply", "pending", "waits for the checks")
			if text := forgetest.Must(stored()); strings.Contains(text, `"heldRules"`) == deleted {
				t.Errorf("the old rules should hold only after the revoke: %s", text)
			}
		})
	}
}
