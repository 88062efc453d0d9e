package store_test

import (
	"database/sql"
	"errors"
	"testing"
	"time"

	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

func TestALedgersIndexKeepsItsPartsWhileItChanges(t *testing.T) {
	t.Parallel()
	sqltest.Each(t, keepsIndexParts)
}

func keepsIndexParts(t *testing.T, d *store.DB) {
	ctx := t.Context()
	now := time.Date(2027, 1, 5, 12, 0, 0, 0, time.UTC)
	used := store.NewLedgerIndex(d, "used", func() time.Time { return now })
	idle := store.NewLedgerIndex(d, "idle", func() time.Time { return now })
	first := map[string][]byte{"catalog": []byte("1"), "kept": []byte("kept"), "dropped": []byte("dropped")}
	err := errors.Join(used.Replace(ctx, first, nil), idle.Replace(ctx, first, nil))
	now = now.Add(time.Hour)
	err = errors.Join(err, used.Replace(ctx, map[string][]byte{"catalog": []byte("2")}, map[string]bool{"kept": true}))
	check := func(x store.LedgerIndex, want map[string]string) {
		t.Helper()
		for name := range first {
			if got, partErr := x.Part(ctx, name); errors.Join(err, partErr) != nil || string(got) != want[name] {
				t.Errorf("%s is %q, want %q: %v", name, got, want[name], errors.Join(err, partErr))
			}
		}
	}
	check(idle, map[string]string{"catalog": "1", "kept": "kept", "dropped": "dropped"})
	names := []string{"catalog", "kept", "dropped"}
	err = store.ReadAhead(ctx, d, []store.IndexParts{{Of: used, Names: names}, {Of: idle, Names: names}})
	err = errors.Join(err, d.InTx(ctx, func(tx *sql.Tx) error { return store.Retention{}.Runs(ctx, tx, "ended", now) }))
	check(used, map[string]string{"catalog": "2", "kept": "kept"})
	check(idle, map[string]string{"catalog": "1", "kept": "kept", "dropped": "dropped"})
	used.DropAhead()
	idle.DropAhead()
	check(used, map[string]string{"catalog": "2", "kept": "kept"})
	check(idle, nil)
}
