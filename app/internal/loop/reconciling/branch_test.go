package reconciling

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges"
)

// runsIn is a store in which one environment has a run of every merge.
type runsIn struct {
	hosting.Store

	env string
}

func (s runsIn) RunCarrying(_ context.Context, _ engine.Repo, env, _, _ string) (hosting.Run, bool, error) {
	return hosting.Run{}, env == s.env, nil
}

// pushUnplanned adds a commit that failed to plan in prod and test, but not in dev.
func pushUnplanned(t *testing.T, remote, text string) string {
	t.Helper()
	const declaration = `{"name": "estate", "schema": 1, "minReader": "0.108.0", "x-bot": {"greenOnMerge": true, "envs": [
		{"name": "dev", "gate": "dev", "branch": "main", "applyOnMerge": true, "components": ["dev-*"]},
		{"name": "test", "gate": "test", "branch": "main", "applyOnMerge": true, "components": ["test-*"]},
		{"name": "prod", "gate": "prod", "branch": "main", "applyOnMerge": true, "components": ["prod-*"]}]}}`
	sha := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"chant.workspace.json": []byte(declaration), "file": []byte(text)}})
	records := map[string][]byte{}
	for _, env := range []string{"dev", "test", "prod"} {
		m := record.Merge{Commit: sha, Base: sha, Env: env, Approval: record.Approval{Status: "pending"}, Timestamp: "2026-01-01T00:00:00.000Z", Provisional: env != "dev"}
		records[record.MergePath("", env, sha)] = m.JSON()
	}
	gittest.Write(t, remote, gittest.Commit{Branch: ledger.Branch, Files: records})
	return sha
}

func TestOnlyTheNewestUnplannedMergeShowsItsFailure(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	r := &Reconciler{Cache: &Cache{}, Host: hosting.Host{Stage: &stage.Stage{Now: time.Now}, Store: runsIn{env: "test"}, Facts: looptest.Facts{}, Poster: &hosting.Poster{Posts: looptest.Posts{}}}}
	forge := looptest.Statuses{Posted: map[string]forges.Status{}}
	fail := func(sha string) {
		t.Helper()
		client := looptest.Cloned(t, remote)
		client.Forge = forge
		client.DefaultBranch = "main"
		if err := r.Unplanned(t.Context(), client, "main", &recording.Unplanned{Commit: sha, Message: "no answer"}, time.Unix(0, 0)); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(sha string, state forges.StatusState, text string) {
		t.Helper()
		if got := forge.Posted[sha+" chant/apply@prod"]; got.State != state || !strings.Contains(got.Description, text) {
			t.Errorf("got %+v, want %s and %q", got, state, text)
		}
	}
	older := pushUnplanned(t, remote, "older")
	fail(older)
	fail(older)
	expect(older, "failure", "no answer")

	newer := pushUnplanned(t, remote, "newer")
	fail(newer)
	fail(older) // the job of the older commit is retried and fails again
	expect(newer, "failure", "no answer")
	expect(older, "pending", "recording has resumed")
	if len(forge.Posted) != 2 {
		t.Errorf("an environment without the failure, or with a run, got a status: %+v", forge.Posted)
	}
}
