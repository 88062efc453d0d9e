package store_test

import (
	"errors"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

func TestSessionsAreDeletedOnSignOutAndAfterExpiry(t *testing.T) {
	t.Parallel()
	sqltest.Each(t, func(t *testing.T, d *store.DB) {
		t.Helper()
		ctx, sessions, now := t.Context(), store.NewSessions(d), time.UnixMilli(1e12)
		want := store.Session{Instance: engine.Instance{Kind: engine.Forgejo, Host: "git.example.com:3000"}, Login: "alice", Expires: now.Add(time.Hour)}
		if err := errors.Join(
			sessions.Add(ctx, "expired", store.Session{Expires: now.Add(-time.Second)}, now.Add(-time.Hour)),
			sessions.Add(ctx, "valid", want, now), sessions.Add(ctx, "signed out", want, now), sessions.Delete(ctx, "signed out"),
		); err != nil {
			t.Fatal(err)
		}
		if got, err := sessions.Get(ctx, "valid"); err != nil || got.Instance != want.Instance || got.Login != want.Login || !got.Expires.Equal(want.Expires) {
			t.Errorf("got %+v, %v", got, err)
		}
		for _, hash := range []string{"expired", "signed out"} {
			if _, err := sessions.Get(ctx, hash); !errors.Is(err, store.ErrNotFound) {
				t.Errorf("%s: %v", hash, err)
			}
		}
	})
}
