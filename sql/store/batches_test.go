package store_test

import (
	"database/sql"
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

func TestBatchesReadOnlyTheirKeys(t *testing.T) {
	t.Parallel()
	sqltest.Each(t, func(t *testing.T, d *store.DB) {
		ctx, runs, plans, posts, logs := t.Context(), store.NewRuns(d), store.NewPlans(d), store.NewPosts(d), store.NewStepLogs(d)
		for _, name := range []string{"a", "", "c"} {
			if err := d.InTx(ctx, func(tx *sql.Tx) error {
				_, runErr := runs.Create(ctx, tx, store.RunTarget{}, "", store.RunState{State: []byte(name), Summary: `"pulls":"#` + name}, time.Now())
				_, planErr := plans.Add(ctx, tx, store.Plan{Tree: name})
				_, logErr := logs.Save(ctx, tx, store.StepLog{Key: "key", HeadSize: int64(len(name))}, name)
				return errors.Join(runErr, planErr, logErr, posts.Put(ctx, tx, name, "target", store.Post{Hash: name}))
			}); err != nil {
				t.Fatal(err)
			}
		}
		var states, heads []string
		key := store.PostKey{RepoKey: "c", Target: "target"}
		hashes, postErr := posts.Hashes(ctx, []store.PostKey{key, {RepoKey: "a", Target: "other"}})
		found, planErr := plans.GetAll(ctx, []int64{3, 9})
		last, lastErr := runs.LastWithPulls(ctx)
		steps, logErr := logs.List(ctx, "key", 9)
		if err := errors.Join(postErr, planErr, lastErr, logErr,
			runs.EachState(ctx, []int64{3, 9}, func(r store.Run) error { states = append(states, string(r.State)); return nil }),
			logs.EachHead(ctx, steps, func(_ store.StepLog, head string) { heads = append(heads, head) }),
		); err != nil {
			t.Fatal(err)
		}
		if !maps.Equal(hashes, map[store.PostKey]string{key: "c"}) || len(found) != 1 || found[3].Tree != "c" || last[store.RunTarget{}] != `"pulls":"#c` ||
			!slices.Equal(states, []string{"c"}) || !slices.Equal(heads, []string{"a", "", "c"}) {
			t.Errorf("posts %v, plans %v, summaries %v, states %q, heads %q", hashes, found, last, states, heads)
		}
	})
}
