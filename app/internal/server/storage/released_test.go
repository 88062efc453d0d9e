package storage_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

func releasedFile(name string) []byte {
	return forgetest.Must(os.ReadFile(filepath.Join(fixtures, "8deae10d/server", name)))
}

func releasedDatabase(t *testing.T) *store.DB {
	t.Helper()
	return sqltest.OpenAt(t, unpacked(t, "8deae10d/server/chant.db.gz"))
}

// loadWhole returns the value of a fact, which must exist and lose nothing when it is read.
func loadWhole[T pullview.Page | pullview.Standings | []pullview.PullState](t *testing.T, f *storage.Facts, repo engine.Repo, fact hosting.Fact[T]) T {
	t.Helper()
	encoded, found, err := f.ReadFact(t.Context(), repo, fact.Name())
	if err != nil || !found {
		t.Fatalf("%s was not found: %v", fact.Name(), err)
	}
	value := forgetest.Must(fact.Load(t.Context(), f, repo))
	testenv.ReadWhole(t, []byte(encoded), value)
	return value
}

func TestReleasedCombinedNoteIsReadWhole(t *testing.T) {
	t.Parallel()
	db := releasedDatabase(t)
	f := storage.New(db, time.Now)
	repos := forgetest.Must(store.NewRepos(db).List(t.Context()))
	repo := repos[slices.IndexFunc(repos, func(r store.Repo) bool { return r.Name == "ruled" })].Repo

	const pulls = 8
	for number := 1; number <= pulls; number++ {
		if page := loadWhole(t, f, repo, pullview.PageFact(number)); len(page.Events) == 0 {
			t.Errorf("#%d has no timeline", number)
		}
		loadWhole(t, f, repo, pullview.StatesFact(number))
		if written := forgetest.Must(hosting.NoteWritten(t.Context(), &hosting.Poster{Posts: f}, repo, number, note.PullMarker)); !written {
			t.Errorf("the note of #%d is not known", number)
		}
	}

	const notGreen = 2
	if standings := loadWhole(t, f, repo, pullview.StandingsFact(notGreen)); !standings.Waits() {
		t.Errorf("the merge that is not green waits for nothing: %+v", standings)
	}

	const inBoth = 4
	page := loadWhole(t, f, repo, pullview.PageFact(inBoth))
	states := loadWhole(t, f, repo, pullview.StatesFact(inBoth))
	for _, env := range []string{"dev", "prod"} {
		state, _ := pullview.StateAt(states, env, "")
		_, plan, err := f.Plan(t.Context(), state.PlanID)
		if err != nil {
			t.Fatalf("the plan of %s: %v", env, err)
		}
		shown := note.ParseShownIn(page.Note, env, "")
		if len(shown) != 1 || shown[0].Digest != plan.Document.Digest || shown[0].Head != state.Head {
			t.Errorf("in %s the note's hidden lines have %+v, want %s at %s", env, shown, plan.Document.Digest, state.Head)
		}
	}
}

func TestReleasedPlanCacheIsFoundUntilItExpires(t *testing.T) {
	t.Parallel()
	var values map[string]string
	if err := json.Unmarshal(releasedFile("plan-cache.json"), &values); err != nil || len(values) != 3 {
		t.Fatalf("got %d values, %v; want a refresh, a plan and its text", len(values), err)
	}
	db := releasedDatabase(t)
	cache := store.NewPlanCache(db)
	repos := forgetest.Must(store.NewRepos(db).List(t.Context()))
	stopped := repos[0].UpdatedAt // the release's last sweep
	for key, want := range values {
		if got, err := cache.Get(t.Context(), key, stopped); err != nil || string(got) != want {
			t.Errorf("%s is %q, %v; want %q", key, got, err, want)
		}
		if _, err := cache.Get(t.Context(), key, stopped.Add(time.Hour)); !errors.Is(err, store.ErrNotFound) {
			t.Errorf("%s has not expired after an hour: %v", key, err)
		}
	}
}
