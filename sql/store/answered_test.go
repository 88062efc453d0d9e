package store_test

import (
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

func TestOnlyAnOldClosedPullRequestIsPruned(t *testing.T) {
	t.Parallel()
	sqltest.Each(t, func(t *testing.T, d *store.DB) {
		ctx, subjects, posts, settings := t.Context(), store.NewSubjects(d), store.NewPosts(d), store.NewSettings(d)
		states := map[int]string{1: "closed", 11: "open", 3: "unsettled", 4: "recent"}
		request := func(n int) string { return fmt.Sprintf("plan-requested %s %d head", repoKey, n) }
		tx(t, d, func(tx *sql.Tx) (err error) {
			for n, state := range states {
				raised := at(1)
				if state == "recent" {
					raised = at(9)
				}
				generation, _, raiseErr := subjects.Raise(ctx, tx, pull(n), raised)
				if state != "unsettled" {
					_, endErr := subjects.EndSettle(ctx, tx, pull(n), generation)
					err = errors.Join(err, endErr)
				}
				err = errors.Join(err, raiseErr, subjects.SetOpen(ctx, tx, pull(n), state == "open"), settings.Put(ctx, tx, request(n), nil, at(1)),
					posts.Put(ctx, tx, repoKey, fmt.Sprint("note:", n), store.Post{PostedAt: at(1)}))
			}
			for i := range 250 { // more than a page, and sorted before the notes
				err = errors.Join(err, posts.Put(ctx, tx, repoKey, fmt.Sprint("kept:", i), store.Post{PostedAt: at(1)}))
			}
			return errors.Join(err, posts.Put(ctx, tx, repoKey, "note:8", store.Post{PostedAt: at(9)}))
		})

		tx(t, d, func(tx *sql.Tx) error { return store.Retention{}.Subjects(ctx, tx, at(5)) })
		if err := posts.DeleteBefore(ctx, at(5), func(target string) (string, bool) { return strings.CutPrefix(target, "note:") }); err != nil {
			t.Fatal(err)
		}

		for n, state := range states {
			_, subjectErr := subjects.Get(ctx, pull(n))
			_, postErr := posts.Get(ctx, repoKey, fmt.Sprint("note:", n))
			_, requestErr := settings.Get(ctx, request(n))
			for what, err := range map[string]error{"subject": subjectErr, "post": postErr, "request": requestErr} {
				if errors.Is(err, store.ErrNotFound) != (state == "closed") {
					t.Errorf("the %s of the %s pull request: %v", what, state, err)
				}
			}
		}
		must[store.Post](t)(posts.Get(ctx, repoKey, "kept:0"))
		must[store.Post](t)(posts.Get(ctx, repoKey, "note:8"))
	})
}

func TestTheHorizonFollowsThePrunedComments(t *testing.T) {
	t.Parallel()
	sqltest.Each(t, func(t *testing.T, d *store.DB) {
		ctx, comments := t.Context(), store.NewComments(d)
		ref := func(id int64) engine.CommentRef { return engine.CommentRef{Kind: engine.IssueComment, ID: id} }
		decide := func(id int64) {
			must[bool](t)(comments.Decide(ctx, d.Write, repoKey, ref(id), store.CommentDone, "", at(id)))
		}
		prune := func() { tx(t, d, func(tx *sql.Tx) error { return comments.DeleteBefore(ctx, tx, at(5)) }) }
		for _, id := range []int64{1, 3, 9} {
			must[bool](t)(comments.Receive(ctx, d.Write, repoKey, ref(id), at(id)))
		}
		prune()
		if horizon, err := comments.Horizon(ctx); err != nil || !horizon.IsZero() {
			t.Errorf("the horizon before any outcome is %s, %v", horizon, err)
		}
		decide(3)
		decide(9)
		prune()
		for id, gone := range map[int64]bool{1: false, 3: true, 9: false} {
			if _, _, err := comments.Outcome(ctx, repoKey, ref(id)); errors.Is(err, store.ErrNotFound) != gone {
				t.Errorf("comment %d: %v", id, err)
			}
		}
		first, err := comments.Horizon(ctx)
		if err != nil || !first.After(at(3)) {
			t.Errorf("the horizon is %s, %v", first, err)
		}
		decide(1)
		prune()
		if second, err := comments.Horizon(ctx); err != nil || !second.Equal(first) {
			t.Errorf("an older comment moved the horizon from %s to %s, %v", first, second, err)
		}
	})
}
