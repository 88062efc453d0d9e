package matching

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

func TestSweepsTakeTurnsInALargeOrganisation(t *testing.T) {
	t.Parallel()
	repos := make([]engine.Repo, 300)
	for i := range repos {
		repos[i].ID = int64(i + 1)
	}
	var asked, found []int64
	now := time.Unix(1, 0)
	f := &Finder{Now: func() time.Time { return now }, Declared: func(_ context.Context, repo engine.Repo, _ string) (bool, error) {
		now = now.Add(time.Second)
		asked = append(asked, repo.ID)
		if repo.ID == 300 {
			return false, errors.New("status 500")
		}
		return repo.ID == 7, nil
	}}
	sweep := func() int {
		before := len(asked)
		_ = f.EachDeclared(t.Context(), repos, func(repo engine.Repo) error { found = append(found, repo.ID); return nil })
		return len(asked) - before
	}
	if got := []int{sweep(), sweep(), sweep()}; !slices.Equal(got, []int{200, 120, 20}) || !slices.Equal(found, []int64{7}) {
		t.Errorf("the sweeps made %v checks, and found %v", got, found)
	}
	asked = nil
	for range len(repos) / laterChecks {
		sweep()
	}
	slices.Sort(asked)
	if got := len(slices.Compact(asked)); got != len(repos) {
		t.Errorf("a round checked %d repositories", got)
	}
	asked = nil
	repos[0].ID = 301
	sweep()
	if asked[0] != 301 {
		t.Errorf("the new repository waits: %v", asked)
	}
}

func TestARateLimitEndsTheChecks(t *testing.T) {
	t.Parallel()
	calls := 0
	f := &Finder{Now: time.Now, Declared: func(context.Context, engine.Repo, string) (bool, error) {
		calls++
		return false, &forges.RateLimited{}
	}}
	if err := f.EachDeclared(t.Context(), []engine.Repo{{ID: 1}, {ID: 2}}, nil); err == nil || calls != 1 {
		t.Errorf("%d calls, %v", calls, err)
	}
}

func TestALongListIsReused(t *testing.T) {
	t.Parallel()
	now := time.Unix(1, 0)
	calls := 0
	f := &Finder{Now: func() time.Time { return now }, List: func(context.Context) ([]engine.Repo, error) {
		calls++
		return make([]engine.Repo, 500), nil
	}}
	for _, want := range []int{1, 1, 2} {
		if repos, err := f.Recent(t.Context()); err != nil || len(repos) != 500 || calls != want {
			t.Errorf("%d repositories after %d calls, %v; want %d calls", len(repos), calls, err, want)
		}
		now = now.Add(time.Minute)
	}
}
