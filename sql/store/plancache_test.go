package store_test

import (
	"errors"
	"testing"
	"time"

	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

func TestThePlanCacheHasTheNewestValueUntilItExpires(t *testing.T) {
	t.Parallel()
	cache := store.NewPlanCache(sqltest.Open(t))
	start := time.Date(2027, 1, 5, 12, 0, 0, 0, time.UTC)
	at := func(minute int) time.Time { return start.Add(time.Duration(minute) * time.Minute) }
	err := errors.Join(
		cache.Put(t.Context(), "a", []byte("old"), at(30)),
		cache.Put(t.Context(), "a", []byte("new"), at(32)),
		cache.Put(t.Context(), "a", []byte("slow"), at(31)),
		cache.Put(t.Context(), "b", []byte("expired"), at(30)),
		cache.DeleteExpired(t.Context(), at(30)),
	)
	if err != nil {
		t.Fatal(err)
	}
	if value, err := cache.Get(t.Context(), "a", at(31)); err != nil || string(value) != "new" {
		t.Errorf("before it expires: %q, %v", value, err)
	}
	for key, now := range map[string]time.Time{"a": at(32), "b": start} {
		if value, err := cache.Get(t.Context(), key, now); !errors.Is(err, store.ErrNotFound) {
			t.Errorf("%s: %q, %v", key, value, err)
		}
	}
}
