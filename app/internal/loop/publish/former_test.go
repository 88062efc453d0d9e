package publish

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

func TestAFormerStatusNameDoesNotStayPending(t *testing.T) {
	t.Parallel()
	prod := pullview.PullState{Env: "prod", Closed: true}
	namedProd := pullview.PullState{Env: "prod", WithEnv: true, Closed: true}
	namedTest := pullview.PullState{Env: "test", WithEnv: true, Closed: true}
	applied := pullview.View{}.WithStanding(pullview.PlaceOf(prod), mergestatus.Standing{State: mergestatus.Applied, Outcome: note.Success})
	shownEarlier := applied
	shownEarlier.Finalized = true
	for name, c := range map[string]struct {
		pending, stored pullview.PullState
		now             pullview.View
		want            forges.StatusState
	}{
		"the only environment left has applied": {namedProd, prod, applied, "success"},
		"it still waits":                        {namedProd, prod, pullview.ProgressView(pullview.PlaceOf(prod), project.StageApply, note.Pending, "waits"), "pending"},
		"the others finished earlier":           {namedTest, namedTest, shownEarlier, "success"},
	} {
		forge := looptest.Statuses{Posted: map[string]forges.Status{}}
		client := &repository.Client{Forge: forge}
		r := Writer{Host: &hosting.Host{Facts: looptest.Facts{}, Poster: &hosting.Poster{Posts: looptest.Posts{}}}}
		change := engine.Change{Number: 1, Head: "head", State: engine.Merged}
		at := pullview.PlaceOf(c.pending)
		if err := r.SetPullStatus(t.Context(), client, change, at, pullview.Status{Stage: project.StageApply, State: note.Pending, Description: "recording"}); err != nil {
			t.Fatal(err)
		}
		err := r.ShowFormerNames(t.Context(), client, change, []pullview.View{c.now}, []pullview.PullState{c.stored})
		if got := forge.Posted["head "+at.Context(project.StageApply)]; err != nil || got.State != c.want {
			t.Errorf("%s: got %+v, %v, want %s", name, got, err, c.want)
		}
	}
}

func TestAMergeEndsOnlyAnUnfinishedPlansStatus(t *testing.T) {
	t.Parallel()
	forge := looptest.Statuses{Posted: map[string]forges.Status{}}
	r := Writer{Host: &hosting.Host{Facts: looptest.Facts{}, Poster: &hosting.Poster{Posts: looptest.Posts{}}}}
	before := []pullview.PullState{{Env: "dev", WithEnv: true, Head: "head"}, {Env: "prod", WithEnv: true, Head: "head", Planning: true}}
	if err := r.EndPlanning(t.Context(), &repository.Client{Forge: forge}, engine.Change{Number: 1, Head: "head", State: engine.Merged}, before); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]forges.StatusState{"chant/plan@dev": "", "chant/plan@prod": "success", "chant/plan": "success"} {
		if got := forge.Posted["head "+name].State; got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
