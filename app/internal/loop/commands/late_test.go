package commands

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/forges"
)

func TestOnlyTheForgeDatesACommentBeforeTheMerge(t *testing.T) {
	t.Parallel()
	merge := time.Unix(100, 0)
	before := merge.Add(-time.Second)
	for name, c := range map[string]struct {
		id   int64
		at   time.Time
		want bool
	}{
		"a second earlier": {1, before, true},
		"the same second":  {1, merge, false},
		"undated":          {1, time.Time{}, false},
		"a button":         {0, before, false},
	} {
		comment := forges.Comment{Ref: engine.CommentRef{ID: c.id}, CreatedAt: c.at}
		if got := PostedBeforeMerge(comment, engine.Change{State: engine.Merged, MergedAt: merge}); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestAPlanIsDatedUnlessItsLineWasShownBefore(t *testing.T) {
	t.Parallel()
	plan := func(at int64, env, hex, source string) hosting.Plan {
		p := hosting.Plan{ID: at, Env: env, PlannedAt: time.Unix(at, 0)}
		d, err := digest.Parse("jcs1-sha256:" + strings.Repeat(hex, 64))
		if err != nil {
			t.Fatal(err)
		}
		p.Report.Digest = d
		p.Shown.Sources = map[string]string{"app": source}
		return p
	}
	type dated struct {
		id    int64
		dated bool
	}
	now := plan(2, "prod", "a", "code")
	for name, c := range map[string]struct {
		then   hosting.Plan
		merged bool
		want   []dated
	}{
		"the same line":          {plan(1, "prod", "a", "code"), true, []dated{{2, false}}},
		"other changes":          {plan(1, "prod", "b", "code"), true, []dated{{1, false}, {2, true}}},
		"other code":             {plan(1, "prod", "a", "old"), true, []dated{{1, false}, {2, true}}},
		"another environment":    {plan(1, "dev", "a", "code"), true, []dated{{1, false}, {2, true}}},
		"other code, while open": {plan(1, "prod", "a", "old"), false, []dated{{2, true}}},
	} {
		var got []dated
		for _, p := range datePlans([]hosting.Plan{now}, []hosting.Plan{c.then}, c.merged) {
			got = append(got, dated{p.ID, !p.since.IsZero()})
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
