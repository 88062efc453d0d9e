package reconciling

import (
	"context"
	"maps"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/forges"
)

type queueForge struct {
	forges.Forge

	change engine.Change
	posted map[string]forges.StatusState // by context
}

func (f *queueForge) ChangesOfCommit(context.Context, engine.Repo, string) ([]engine.Change, error) {
	return []engine.Change{f.change}, nil
}

func (f *queueForge) SetStatus(_ context.Context, _ engine.Repo, _ string, s forges.Status) error {
	f.posted[s.Context] = s.State
	return nil
}

type queueNext struct {
	hosting.NoQueue

	raised []hosting.Subject
}

func (n *queueNext) Raise(_ context.Context, _ engine.Repo, s hosting.Subject) error {
	n.raised = append(n.raised, s)
	return nil
}

// The forge does not name a queue's branch, and a webhook must not make a waiting plan succeed.
func TestOnlyAQueuesOwnCommitSucceeds(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	declaration := gittest.Text(`{"name":"estate","schema":1,"minReader":"0.108.0",
		"x-bot":{"envs":[{"name":"dev","branch":"main"},{"name":"test","branch":"main","gate":"pr-apply-test"},{"name":"prod","branch":"release"}]}}`)
	gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"chant.workspace.json": declaration}})
	const sha = "5d41402abc4b2a76b9719d911017c592aaaaaaaa"
	everywhere := map[string]forges.StatusState{"chant/plan@dev": forges.StatusSuccess, "chant/plan@test": forges.StatusSuccess, "chant/plan": forges.StatusSuccess}
	withApplies := map[string]forges.StatusState{"chant/apply@dev": forges.StatusSuccess, "chant/apply@test": forges.StatusSuccess, "chant/apply": forges.StatusSuccess}
	maps.Copy(withApplies, everywhere)
	for name, c := range map[string]struct {
		change engine.Change
		posted map[string]forges.StatusState
		raised []hosting.Subject
	}{
		"the queue's own commit":             {engine.Change{Number: 3, State: engine.Open, Head: "another"}, withApplies, []hosting.Subject{hosting.BranchOf("main")}},
		"a commit that was merged meanwhile": {engine.Change{Number: 3, State: engine.Merged, Head: sha}, everywhere, nil},
		"the head of an open pull request":   {engine.Change{Number: 3, State: engine.Open, Head: sha}, map[string]forges.StatusState{}, []hosting.Subject{hosting.PullOf(3)}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			forge := &queueForge{change: c.change, posted: map[string]forges.StatusState{}}
			next := &queueNext{}
			s := &Reconciler{Cache: &Cache{}, Host: hosting.Host{Stage: &stage.Stage{Now: time.Now, DefaultEnv: "prod"}, Queue: next, Facts: hosting.NoFacts{}, Poster: &hosting.Poster{Posts: hosting.NoPosts{}}}}
			client := looptest.Cloned(t, remote)
			client.Forge, client.DefaultBranch = forge, "main"
			if err := s.MergeQueue(t.Context(), client, sha); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(c.posted, forge.posted); diff != "" {
				t.Error(diff)
			}
			if diff := cmp.Diff(c.raised, next.raised); diff != "" {
				t.Error(diff)
			}
		})
	}
}
