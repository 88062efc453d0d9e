//go:build e2e || soak

package forgejo_test

import (
	"fmt"
	"maps"
	"testing"
	"time"
)

func (w journey) pushers(t *testing.T) {
	w.commit(t, "alice", "main", "shared", "first.tf")
	opened := w.commit(t, "alice", "shared", "shared", "second.tf")
	number := w.open(t, "alice", "shared", "Change together")
	head := w.commit(t, "bob", "shared", "shared", "third.tf")
	w.awaitPushers(t, number, map[string]string{opened: "alice", head: "bob"})

	w.commit(t, "boss", "main", "release", "release.tf")
	pull := fmt.Sprintf("repos/acme/infra/pulls/%d", number)
	w.server.Do(t, "boss", "PATCH", pull, object{"base": "release"}, nil)
	w.awaitPushers(t, number, map[string]string{opened: "alice", head: "bob"})
	w.server.Do(t, "boss", "PATCH", pull, object{"state": "closed"}, nil)
}

// awaitPushers waits until the pushes of some commits are logged under the given logins.
func (w journey) awaitPushers(t *testing.T, number int, want map[string]string) {
	t.Helper()
	got := map[string]string{}
	for deadline := time.Now().Add(time.Minute); !maps.Equal(got, want); time.Sleep(200 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("got %v, want %v", got, want)
		}
		change := must(w.conn.Change(t.Context(), w.repo, number))(t)
		clear(got)
		for _, push := range must(w.conn.PullPushes(t.Context(), change))(t) {
			if want[push.After] != "" {
				got[push.After] = push.By.Login
			}
		}
	}
}
