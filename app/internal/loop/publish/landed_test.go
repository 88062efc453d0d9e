package publish

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

func TestAQueuesCommitFollowsItsPullRequestUntilARunReports(t *testing.T) {
	t.Parallel()
	const sha = "queued"
	ctx, forge := t.Context(), looptest.Statuses{Posted: map[string]forges.Status{}}
	r, client, at := Writer{Host: &hosting.Host{Stage: &stage.Stage{}, Facts: looptest.Facts{}, Poster: &hosting.Poster{Posts: looptest.Posts{}}}}, &repository.Client{Forge: forge}, place{}
	expect := func(want string, err error) {
		t.Helper()
		if got := forge.Posted[sha+" chant/apply"].Description; err != nil || got != want {
			t.Fatalf("%q, want %q: %v", got, want, err)
		}
	}
	merged := func(description string) error {
		return r.ShowLanded(ctx, client, engine.Change{MergeCommit: sha}, []pullview.View{pullview.ProgressView(at, project.StageApply, note.Pending, description)}, nil)
	}
	landed := map[string][]git.Commit{"prod": {{SHA: sha}}}
	expect("", merged("no queue has seen it"))
	expect(InQueue, r.SetQueueStatuses(ctx, client, sha, QueueStatuses{"chant/apply": nil}, func(string) pullview.Status {
		return pullview.Status{Stage: project.StageApply, State: note.Success, Description: InQueue}
	}))
	expect("merged; checking its plan and approvals", r.ResetLanded(ctx, client, landed))
	expect("waits for its checks", merged("waits for its checks"))
	expect("waits for its checks", r.ResetLanded(ctx, client, landed))
	expect("applying", r.SetStatus(ctx, client, sha, at, pullview.Status{Stage: project.StageApply, State: note.Pending, Description: "applying"}, ""))
	expect("applying", merged("is starting"))
}
