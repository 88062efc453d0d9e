package recording

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// carriers is a forge that lists the pull requests that contain a commit.
type carriers struct {
	forges.Forge

	changes []engine.Change
}

// A record made without a forge would permanently lack its authors.
func TestUnderTheReviewRuleNothingIsRecordedWithoutAForge(t *testing.T) {
	t.Parallel()
	st := &stage.Stage{Dir: t.TempDir(), NewID: func() string { return "1" }}
	_, err := planCommit(t.Context(), st, RecordInput{Client: &repository.Client{}}, repository.Bound{}, guards.Policy{ReviewRules: true}, landing{})
	if !errors.Is(err, repository.ErrNoReviews) {
		t.Errorf("got %v", err)
	}
}

func (c carriers) ChangesOfCommit(context.Context, engine.Repo, string) ([]engine.Change, error) {
	return c.changes, nil
}

// Other pull requests may contain the commit too.
func TestMergedByFindsOnlyThePullRequestThatMadeTheCommit(t *testing.T) {
	t.Parallel()
	repo := engine.Repo{Instance: engine.Instance{Kind: engine.GitHub, Host: "github.com"}, ID: 42}
	sha, other := strings.Repeat("ab", 20), strings.Repeat("cd", 20)
	merged := engine.Change{Repo: repo, Number: 7, BaseBranch: "main", State: engine.Merged, MergeCommit: sha}
	with := func(number int, change func(*engine.Change)) engine.Change {
		c := merged
		c.Number = number
		change(&c)
		return c
	}
	near := []engine.Change{
		with(1, func(c *engine.Change) { c.MergeCommit = other }), // it contains the commit, but has another merge commit
		with(2, func(c *engine.Change) { c.State = engine.Open }),
		with(3, func(c *engine.Change) { c.State = engine.Closed }),
		with(4, func(c *engine.Change) { c.BaseBranch = "next" }), // stacked below
		with(5, func(c *engine.Change) { c.Repo.ID = 43 }),        // a fork's
		with(6, func(c *engine.Change) { c.MergeCommit = "" }),
	}
	for name, tt := range map[string]struct {
		changes []engine.Change
		want    int // 0 for none
	}{
		"first": {append([]engine.Change{merged}, near...), 7},
		"last":  {append(append([]engine.Change{}, near...), merged), 7},
		"none":  {near, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, found, err := mergedBy(t.Context(), &repository.Client{Repo: repo, Forge: carriers{changes: tt.changes}}, sha, "main")
			if err != nil || found != (tt.want != 0) || got.Number != tt.want {
				t.Errorf("#%d, found %v, %v; want #%d", got.Number, found, err, tt.want)
			}
		})
	}
}

func (c carriers) Change(ctx context.Context, repo engine.Repo, number int) (engine.Change, error) {
	all, err := c.ChangesOfCommit(ctx, repo, "")
	return all[slices.IndexFunc(all, func(change engine.Change) bool { return change.Number == number })], err
}
