//go:build e2e || soak

package conformance_test

import (
	"database/sql"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/store"
)

// reviewCases are about the forge's Approve button.
func reviewCases() []conform {
	on := policy{env: object{"approveOnReview": true}, approvers: []string{"alice", "bob"}}
	return []conform{
		{name: "the approve button approves the plan that the note showed before", policy: on, run: func(w *world) {
			w.relay.route(w.repo.ID, always(twice))
			resume := w.pause("plan")
			pr := w.propose("second")
			early := w.clicks(w.alice, pr)
			resume()
			w.reviewReply(pr, 1, "before the note showed", w.line(pr, opOf(pr)))
			w.clicks(w.carol, pr)
			w.reviewReply(pr, 2, "You are not among them")
			w.hasApprovals(pr, 0)
			w.succeeds(w.forge.As(w.alice).Dismiss(early))
			w.clicks(w.alice, pr)
			w.noted(pr, "Approved by")
			w.green(w.merges(pr, "merge"))
			w.applied(pr, "second")
			w.hasApprovals(pr, 1)
			w.reviewReply(pr, 2)
		}},
		{name: "the approve button counts neither for a later push nor once withdrawn", everyForge: true, policy: on, run: func(w *world) {
			pr := w.propose("second")
			w.planned(pr)
			old := w.clicks(w.alice, pr)
			must(pr.Push(to("third"), w.bob))(w.t)
			w.planned(pr)
			w.noted(pr, "waits for 1 approval")
			w.succeeds(w.forge.As(w.alice).Dismiss(old))
			review := w.clicks(w.alice, pr)
			w.noted(pr, "Approved by")
			sha := w.merges(pr, "merge")
			w.succeeds(w.forge.As(w.alice).Dismiss(review))
			w.green(sha)
			w.noted(pr, "Green commit")
			w.eventually("the run to end", func() bool { return !strings.Contains(w.note(pr), ": applying") })
			w.holds("first")
			w.status(pr.Head(), "chant/apply", "pending", "not covered")
		}},
		{name: "the approve button does not follow an updated branch to a new plan", lacking: allBut(engine.GitHub, "only GitHub moves a review"), policy: on, run: func(w *world) {
			pr := w.propose("second")
			w.planned(pr)
			w.clicks(w.alice, pr)
			w.noted(pr, "Approved by")
			w.succeeds(os.WriteFile(w.state, []byte(`"drifted"`), 0o600))
			must(w.repo.Commit("main", map[string]string{"README.md": "Docs.\n"}, w.alice))(w.t)
			head := must(pr.UpdateBranch(w.bob))(w.t)
			if moved := pr.Reviews()[0].Commit; moved != head {
				w.t.Fatalf("the review names %s, not the new head", moved)
			}
			w.noted(pr, "drifted")
			w.noted(pr, "waits for 1 approval")
			w.says(w.carol, pr, "chant explain")
			w.idle()
			w.hasApprovals(pr, 1)
		}},
		{name: "the approve button does not choose between two plans of one commit", lacking: gitLabOnly, policy: on, run: func(w *world) {
			pr := w.propose("second")
			w.planned(pr)
			w.succeeds(os.WriteFile(w.state, []byte(`"drifted"`), 0o600))
			w.says(w.alice, pr, "chant plan")
			w.noted(pr, "drifted")
			w.clicks(w.alice, pr)
			w.reviewReply(pr, 1, "more than one plan", w.line(pr, opOf(pr)))
			w.hasApprovals(pr, 0)
		}},
		{name: "the approve button is refused after a later revoke or a lost history", soak: true, lacking: gitLabOnly, policy: on, alone: &setup{}, run: staleReviews},
		{name: "the approve button counts without its webhook", soak: true, policy: on, alone: &setup{}, run: func(w *world) {
			pr := w.propose("second")
			w.planned(pr)
			w.relay.route(w.repo.ID, always(lost))
			w.sweep()
			w.clicks(w.alice, pr)
			w.sweep()
			w.noted(pr, "Approved by")
		}},
		{name: "the approve button approves only the environments that allow it", soak: true, lacking: gitLabOnly, policy: policy{env: object{"components": []string{"app"}}}, run: reviewInThreeEnvs},
		{name: "a plain approving review gets one hint", run: func(w *world) {
			pr := w.propose("second")
			w.planned(pr)
			w.clicks(w.alice, pr)
			w.reviewReply(pr, 1, "review alone does not approve", w.line(pr, opOf(pr)))
			w.clicks(w.carol, pr)
			w.approved(pr)
			w.hasApprovals(pr, 1)
			w.reviewReply(pr, 1)
		}},
		{name: "a review gets no hint when no approval is needed", soak: true, lacking: gitLabOnly, alone: &setup{}, run: func(w *world) {
			approved := w.propose("second")
			w.approved(approved)
			must(w.repo.Commit("docs", map[string]string{"README.md": "Docs.\n"}, w.bob))(w.t)
			for _, pr := range []*forgetest.Pull{approved, must(w.repo.OpenPullRequest(w.bob, "docs", "main", "Docs"))(w.t)} {
				w.clicks(w.carol, pr)
				w.idle()
				w.reviewReply(pr, 0)
			}
		}},
	}
}

func reviewInThreeEnvs(w *world) {
	const file = "chant.workspace.json"
	three := strings.Replace(must(w.repo.ReadFile("main", file))(w.t), `"envs": [`, `"envs": [
		{"name": "dev", "branch": "main", "gate": "dev", "approveOnReview": true, "components": ["app"]},
		{"name": "test", "branch": "main", "gate": "test", "approveOnReview": true, "components": ["app"]},`, 1)
	must(w.repo.Commit("main", map[string]string{file: three}, w.alice))(w.t)
	pr := w.propose("second")
	for _, env := range []string{"dev", "test", "prod"} {
		w.status(pr.Head(), "chant/plan@"+env, "success", "1 resource to change")
	}
	w.clicks(w.alice, pr)
	w.reviewReply(pr, 1, "for `prod`", w.line(pr, opOf(pr)))
	w.hasApprovals(pr, 2)
	w.noted(pr, "waits for 1 approval")
}

func staleReviews(w *world) {
	pr := w.propose("second")
	w.planned(pr)
	w.relay.route(w.repo.ID, always(lost))
	review := w.clicks(w.alice, pr)
	w.quiet()
	w.relay.route(w.repo.ID, always(arrives))
	w.says(w.carol, pr, "chant revoke")
	w.idle()
	w.hasApprovals(pr, 0)
	w.reviewReply(pr, 1, "older than the last revocation")
	w.succeeds(w.forge.As(w.alice).Dismiss(review))
	w.idle()

	db := must(store.Open(w.ctx, filepath.Join(w.dir, "server", "chant.db")))(w.t)
	defer db.Close()
	w.succeeds(db.InTx(w.ctx, func(tx *sql.Tx) error {
		_, err := tx.ExecContext(w.ctx, "DELETE FROM posts")
		return err
	}))
	w.clicks(w.alice, pr)
	w.reviewReply(pr, 2, "cannot tell which plans")
	w.hasApprovals(pr, 0)
}

// clicks presses Approve. The fake's clock has whole seconds, and time identifies a GitLab approval.
func (w *world) clicks(u *forgetest.User, pr *forgetest.Pull) forgetest.Review {
	w.t.Helper()
	w.forge.Advance(time.Second)
	return must(w.forge.As(u).Review(pr, "APPROVE", ""))(w.t)
}

// reviewReply waits for exactly n replies to reviews, the last with all of texts.
func (w *world) reviewReply(pr *forgetest.Pull, n int, texts ...string) {
	w.t.Helper()
	var replies []string
	w.eventually("a reply to the review", func() bool {
		replies = nil
		for _, c := range w.repo.Comments(pr.Number) {
			if strings.HasPrefix(c.Body, "<!-- chant-review:") {
				replies = append(replies, c.Body)
			}
		}
		return len(replies) >= n
	})
	if len(replies) != n {
		w.t.Fatalf("replies to reviews: %q, want %d", replies, n)
	}
	for _, text := range texts {
		if !strings.Contains(replies[n-1], text) {
			w.t.Errorf("no %q in the reply %q", text, replies[n-1])
		}
	}
}
