//go:build soak

package exercise_test

import (
	"context"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestExerciseCanBeRepeatedOnGitHub(t *testing.T) {
	t.Parallel()
	w := newWorld(t, engine.GitHub)
	w.expect(t.Context(), "ledger-protection", "must refuse")
	w.approve = func(p *forgetest.Pull) { must(p.Merge("merge", w.alice)) }
	w.expect(t.Context(), "review", "merged without an approval")
	w.approve = w.review
	w.expect(t.Context(), "ledger-protection", "must refuse")
}

func TestExerciseAfterAnInterruptOnGitLab(t *testing.T) {
	t.Parallel()
	w := newWorld(t, engine.GitLab)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	w.approve = func(*forgetest.Pull) { cancel() }
	w.expect(ctx, "review", "you to approve")
	w.approve = w.review
	w.expect(t.Context(), "ledger-protection", "must refuse")
}

func TestExerciseNamesWhatStopsIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t, engine.GitLab)
	protect := func(prefix string) {
		if err := w.repo.SetPushRules(forgetest.PushRules{Protected: prefix, Message: "reserved"}); err != nil {
			t.Fatal(err)
		}
	}
	protect("refs/chant/")
	w.expect(t.Context(), "stale-lease", "Rejected pushes")
	protect("refs/tags/ci/")
	w.expect(t.Context(), "green-tag", "reject")

	w.forge.Deliver(w.config.ExternalURL+"/webhooks/gitlab", "another secret")
	w.wait = time.Second
	w.expect(t.Context(), "webhook-delivery", "waited 1s for the webhook")
}

func TestExerciseLeavesOtherRepositoriesAlone(t *testing.T) {
	t.Parallel()
	w := newWorld(t, engine.GitLab)
	must(w.repo.Commit("main", map[string]string{"exercise/db.tf": ""}, w.alice))
	before := w.refs()
	w.expect(t.Context(), "scratch", "it contains exercise/db.tf")
	w.config.Credentials = []config.Credentials{{Repository: "Acme/Scratch", Env: "prod"}}
	w.expect(t.Context(), "scratch", "has credentials")
	if after := w.refs(); after != before {
		t.Errorf("the refs changed:\n%s", after)
	}
}
