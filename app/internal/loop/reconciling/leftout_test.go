package reconciling

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

func TestALeftOutMergeIsNotShownAsApplied(t *testing.T) {
	t.Parallel()
	site := stagetest.NewSite(t, gittest.Bare(t))
	store := repository.EnvUpdate("", "prod", func(_ *ledger.Snapshot, env *rootstate.Env) ([]ledger.File, error) {
		env.States.Missed = map[string][]string{"c1": {"old"}}
		return nil, nil
	})
	if err := repository.Pushed(site.Ledger.Update(t.Context(), "Test", store)); err != nil {
		t.Fatal(err)
	}
	at := place{Env: project.Env{Name: "prod"}}
	for _, tt := range []struct {
		view  view
		merge record.Merge
		want  string
	}{
		{untouchedView(at), record.Merge{Commit: "c1"}, "left out: the rules no longer declare old; this change was not made there"},
		{finalView(at, "applied"), record.Merge{Commit: "c1", Changed: []string{"app", "old"}}, "left out: the rules no longer declare old; only the other roots are up to date"},
		{finalView(at, "applied"), record.Merge{Commit: "c2"}, "applied"},
		{progressView(at, project.StageApply, note.Pending, "waits"), record.Merge{Commit: "c1"}, "waits"},
	} {
		v, err := withLeftOut(t.Context(), site, tt.view, &tt.merge)
		if got := v.statuses[0].description; err != nil || got != tt.want {
			t.Errorf("got %q, %v, want %q", got, err, tt.want)
		}
	}
}
