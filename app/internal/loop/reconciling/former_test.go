package reconciling

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/standing"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

func TestAFormerStatusNameDoesNotStayPending(t *testing.T) {
	t.Parallel()
	prod := PullState{Env: "prod", Closed: true}
	namedProd := PullState{Env: "prod", WithEnv: true, Closed: true}
	namedTest := PullState{Env: "test", WithEnv: true, Closed: true}
	applied := view{}.withStanding(prod.place(), standing.Standing{State: standing.Applied, Outcome: note.Success})
	shownEarlier := applied
	shownEarlier.frozen = true
	for name, c := range map[string]struct {
		pending, stored PullState
		now             view
		want            forges.StatusState
	}{
		"the only environment left has applied": {namedProd, prod, applied, "success"},
		"it still waits":                        {namedProd, prod, progressView(prod.place(), project.StageApply, note.Pending, "waits"), "pending"},
		"the others finished earlier":           {namedTest, namedTest, shownEarlier, "success"},
	} {
		forge := looptest.Statuses{Posted: map[string]forges.Status{}}
		client := &repository.Client{Forge: forge}
		r := &Reconciler{Poster: &posting.Poster{Posts: looptest.Posts{}}}
		change := engine.Change{Number: 1, Head: "head", State: engine.Merged}
		at := c.pending.place()
		if err := r.setPullStatus(t.Context(), client, change, at, status{project.StageApply, note.Pending, "recording"}); err != nil {
			t.Fatal(err)
		}
		err := r.showFormerNames(t.Context(), client, change, []view{c.now}, []PullState{c.stored})
		if got := forge.Posted["head "+at.Context(project.StageApply)]; err != nil || got.State != c.want {
			t.Errorf("%s: got %+v, %v, want %s", name, got, err, c.want)
		}
	}
}

func TestAMergeEndsOnlyAnUnfinishedPlansStatus(t *testing.T) {
	t.Parallel()
	forge := looptest.Statuses{Posted: map[string]forges.Status{}}
	r := &Reconciler{Poster: &posting.Poster{Posts: looptest.Posts{}}}
	before := []PullState{{Env: "dev", WithEnv: true, Head: "head"}, {Env: "prod", WithEnv: true, Head: "head", Planning: true}}
	if err := r.endPlanning(t.Context(), &repository.Client{Forge: forge}, engine.Change{Number: 1, Head: "head", State: engine.Merged}, before); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]forges.StatusState{"chant/plan@dev": "", "chant/plan@prod": "success", "chant/plan": "success"} {
		if got := forge.Posted["head "+name].State; got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
