package reconciling

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/unread"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// laggingForge has one merged pull request, #1, and does not show any other yet.
type laggingForge struct{ reviewedForge }

func (*laggingForge) Permission(_ context.Context, _ engine.Repo, login string) (forges.Permission, error) {
	return map[string]forges.Permission{"writer": forges.Write, "reader": forges.Read}[login], nil
}

func (*laggingForge) Change(_ context.Context, _ engine.Repo, number int) (engine.Change, error) {
	if number != 1 {
		return engine.Change{}, forges.ErrNotFound
	}
	return engine.Change{Number: 1, State: engine.Merged, BaseBranch: "release"}, nil
}

func TestWhatAWebhookHolds(t *testing.T) {
	t.Parallel()
	writer := engine.Actor{ID: 2, Login: "writer"}
	says := func(who engine.Actor, number int, text string) engine.Event {
		return engine.CommandPosted{Comment: engine.CommentRef{ID: 7, Number: number}, Author: who, Text: text}
	}
	for name, c := range map[string]struct {
		event engine.Event
		want  []unread.Stop
	}{
		"a revoke before the merge": {says(writer, 2, "chant revoke"), []unread.Stop{{Verb: "revoke", Pull: 2}}},
		"a revoke after it":         {says(writer, 1, "No.\n\n@chant revoke"), []unread.Stop{{Verb: "revoke", Branch: "release"}}},
		"a cancel on a commit":      {says(writer, 0, "chant cancel"), []unread.Stop{{Verb: unread.Cancel, Branch: "main"}}},
		"a cancel of a plan":        {says(writer, 2, "chant cancel"), nil},
		"a freeze":                  {says(writer, 2, "chant freeze prod --reason audit"), []unread.Stop{{Verb: "freeze", Env: "prod"}}},
		"a quoted revoke":           {says(writer, 1, "> chant revoke"), nil},
		"a reader's revoke":         {says(engine.Actor{ID: 3, Login: "reader"}, 1, "chant revoke"), nil},
		"a bot's revoke":            {says(engine.Actor{ID: 4, Login: "writer", Bot: true}, 1, "chant revoke"), nil},
		"a review without an ID":    {engine.ReviewChanged{Number: 2, Text: "chant revoke", Verdict: engine.Verdict{Reviewer: writer}}, []unread.Stop{{Verb: "revoke", Pull: 2}}},
		"a dismissal":               {engine.ReviewChanged{Number: 1, Verdict: engine.Verdict{Reviewer: writer, Withdraws: true}}, []unread.Stop{{Verb: unread.Dismiss, Pull: 1}}},
	} {
		items, err := new(Reconciler).Announced(t.Context(), &repository.Client{Forge: &laggingForge{}, DefaultBranch: "main"}, c.event)
		var got []unread.Stop
		for _, item := range items {
			got = append(got, item.Stops...)
		}
		if diff := cmp.Diff(c.want, got); err != nil || diff != "" {
			t.Errorf("%s: %v %s", name, err, diff)
		}
	}
}

func TestAHoldsStatusKeepsItsNextStep(t *testing.T) {
	t.Parallel()
	item := unread.Item{Kind: unread.Withdrawal, Ref: engine.CommentRef{Number: 12345}, Author: engine.Actor{Login: strings.Repeat("a", 100)}}
	if got := HeldBy(item); got != note.Description(got) || !strings.Contains(got, "`chant apply`") {
		t.Error(got)
	}
}

func TestAReviewThatOnlyAWebhookHadAnnouncedIsEarly(t *testing.T) {
	t.Parallel()
	r := &Reconciler{Poster: &posting.Poster{Posts: looptest.Posts{}}}
	announced := unread.List{{Kind: unread.Approval, Ref: engine.CommentRef{Kind: engine.Review, ID: 5}}}
	if err := posting.Save(t.Context(), r.Poster.Posts, engine.Repo{}, UnreadTarget, announced); err != nil {
		t.Fatal(err)
	}
	v := plannedView(t, "one", "a", "x")
	new(reviewedForge).show(t, r, []view{v})
	h, err := posting.Load[history](t.Context(), r.Poster.Posts, engine.Repo{}, historyTarget(0, v))
	for id, want := range map[string]note.Kind{"5": note.ReviewTooEarly, "6": ""} {
		if got := h.refuses(v, forges.Review{ID: id, At: time.Unix(1, 0)}); err != nil || got != want {
			t.Errorf("review %s: %q, %v", id, got, err)
		}
	}
}

func TestAQueuesCommitFollowsItsPullRequestUntilARunReports(t *testing.T) {
	t.Parallel()
	const sha = "queued"
	ctx, forge := t.Context(), &statusForge{posted: map[string]string{}}
	r, client, at := &Reconciler{Stage: &stage.Stage{}, Poster: &posting.Poster{Posts: looptest.Posts{}}}, &repository.Client{Forge: forge}, place{}
	expect := func(want string, err error) {
		t.Helper()
		if got := forge.posted[sha]; err != nil || got != want {
			t.Fatalf("%q, want %q: %v", got, want, err)
		}
	}
	merged := func(description string) error {
		return r.showLanded(ctx, client, engine.Change{MergeCommit: sha}, []view{progressView(at, project.StageApply, note.Pending, description)})
	}
	landed := map[string][]git.Commit{"prod": {{SHA: sha}}}
	expect("", merged("no queue has seen it"))
	expect(inQueue, r.setStandIns(ctx, client, sha, standIns{"chant/apply": nil}, func(string) status { return status{project.StageApply, note.Success, inQueue} }))
	expect("merged; its plan is being recorded", r.resetLanded(ctx, client, landed))
	expect("waits for its checks", merged("waits for its checks"))
	expect("waits for its checks", r.resetLanded(ctx, client, landed))
	expect("applying", r.setStatus(ctx, client, sha, at, status{project.StageApply, note.Pending, "applying"}, ""))
	expect("applying", merged("is starting"))
}
