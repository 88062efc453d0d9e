package commands

import (
	"context"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/unread"
	"github.com/chant-bot/chant/forges"
)

// laggingForge has one merged pull request, #1, and does not show any other yet.
type laggingForge struct{ approvedForge }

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
		items, err := new(Handler).Announced(t.Context(), &repository.Client{Forge: &laggingForge{}, DefaultBranch: "main"}, c.event)
		var got []unread.Stop
		for _, item := range items {
			got = append(got, item.Stops...)
		}
		if diff := cmp.Diff(c.want, got); err != nil || diff != "" {
			t.Errorf("%s: %v %s", name, err, diff)
		}
	}
}
