package publish

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// alertForge has the comments of one pull request. A comment's ID is its position, from 1.
type alertForge struct {
	forges.Forge

	bodies  []string
	lists   int
	editErr error
}

func (f *alertForge) RecentComments(context.Context, engine.Repo, int) (all []forges.Comment, _ error) {
	f.lists++
	for i, body := range f.bodies {
		all = append(all, forges.Comment{Ref: engine.CommentRef{Kind: engine.IssueComment, ID: int64(i + 1)}, Author: engine.Actor{Bot: true}, Body: body})
	}
	return all, nil
}

func (f *alertForge) FindNote(_ context.Context, _ engine.Repo, _ int, marker string) (forges.Note, error) {
	i := slices.IndexFunc(f.bodies, func(body string) bool { return strings.HasPrefix(body, marker) })
	if i < 0 {
		return forges.Note{}, forges.ErrNotFound
	}
	return forges.Note{ID: int64(i + 1), Body: f.bodies[i]}, nil
}

func (f *alertForge) CreateNote(_ context.Context, _ engine.Repo, _ int, body string) (forges.Note, error) {
	f.bodies = append(f.bodies, body)
	return forges.Note{ID: int64(len(f.bodies))}, nil
}

func (f *alertForge) EditNote(_ context.Context, _ engine.Repo, _ int, id int64, body string) (forges.Note, error) {
	if f.editErr == nil {
		f.bodies[id-1] = body
	}
	return forges.Note{ID: id}, f.editErr
}

// expect checks how often each comment was resolved.
func (f *alertForge) expect(t *testing.T, want ...int) {
	t.Helper()
	if !slices.EqualFunc(f.bodies, want, func(body string, n int) bool { return strings.Count(body, "Original comment") == n }) {
		t.Fatalf("want resolved %v times: %q", want, f.bodies)
	}
}

func TestAlertsAreResolvedOnceAndCanReturn(t *testing.T) {
	t.Parallel()
	forge := &alertForge{}
	client := &repository.Client{Forge: forge}
	r := Writer{Host: &hosting.Host{Queue: hosting.NoQueue{}, Facts: looptest.Facts{}, Poster: &hosting.Poster{Posts: looptest.Posts{}}}}
	change := engine.Change{Number: 7, State: engine.Merged}
	prod := place{Env: project.Env{Name: "prod"}}
	show := func(v pullview.View) bool {
		if err := r.announceWait(t.Context(), client, change, v, pullview.Unapplied{Reason: v.Standing.Reason}); err != nil {
			t.Fatal(err)
		}
		return r.ResolveShown(t.Context(), client, change, []pullview.View{v})
	}
	for _, reason := range []mergestatus.Reason{mergestatus.ReasonChecksFailed, mergestatus.ReasonChecks, mergestatus.ReasonChecksFailed} {
		show(pullview.WaitView(prod, mergestatus.Wait{Reason: reason}))
		forge.expect(t, 0)
	}
	show(pullview.WaitView(prod, mergestatus.Wait{Reason: mergestatus.ReasonInJob}))
	show(pullview.WaitView(prod, mergestatus.Wait{Reason: mergestatus.ReasonChecksFailed}))
	forge.expect(t, 1, 0)

	forge.bodies = append(forge.bodies, "<!-- chant-stopped:7:prod: 1 ca978112=ca97 -->\nfrom an earlier release")
	applied := pullview.View{}.WithStanding(prod, mergestatus.Standing{State: mergestatus.Applied})
	forge.editErr = errors.New("502")
	if !show(applied) {
		t.Error("a failed edit is not tried again")
	}
	forge.editErr = nil
	for range 2 {
		if show(applied) || forge.lists != 3 {
			t.Errorf("unfinished, or listed the comments %d times", forge.lists)
		}
	}
	r.Poster.Posts = looptest.Posts{}
	r.Facts = looptest.Facts{}
	show(applied)
	forge.expect(t, 1, 1, 1)
	if !strings.Contains(forge.bodies[2], "the apply has finished") {
		t.Error(forge.bodies[2])
	}
}

func TestARepairsNewestCommentOutdatesItsOthers(t *testing.T) {
	t.Parallel()
	forge := &alertForge{}
	r := Writer{Host: &hosting.Host{Job: &hosting.Job{}, Queue: hosting.NoQueue{}, Facts: hosting.NoFacts{}, Poster: &hosting.Poster{Posts: hosting.NoPosts{}}}}
	for _, state := range []string{"repair-1 waits", "repair-12 waits", "repair-1 done", "repair-1 done"} {
		if err := r.PostNewest(t.Context(), &repository.Client{Forge: forge}, 7, "<!-- chant-"+state+" -->", state); err != nil {
			t.Fatal(err)
		}
	}
	forge.expect(t, 1, 0, 0)
}
