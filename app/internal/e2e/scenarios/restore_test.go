//go:build e2e || soak

package scenarios_test

import (
	"os"
	"path/filepath"
	"time"

	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/sql/store"
)

// restoreAfterLoss lets the server work on an empty state directory, and then restores an older backup of its database.
// It returns the pull requests that were applied and approved in between.
func (w *world) restoreAfterLoss(loseStateAgain bool) (applied, approved *forgetest.Pull) {
	w.t.Helper()
	apply := func(op, value string) *forgetest.Pull {
		p := w.propose("a", value)
		w.approves(p, op, "alice", "robot-admin")
		w.merge(p)
		w.status(p, "chant/apply", "success", "applied")
		return p
	}
	state := filepath.Join(w.serverDir, "state")
	database := filepath.Join(state, "chant.db")
	apply("pr-1", "second")
	w.stop()
	backup := forgetest.Must(os.ReadFile(database))
	w.check(os.RemoveAll(state))
	w.start()
	w.check(w.watch.Sweep(w.t.Context()))
	applied = apply("pr-2", "third")
	approved = w.propose("b", "second")
	w.approves(approved, "pr-3", "alice", "robot-admin")
	w.check(w.watch.Idle(w.t.Context()))
	w.stop()
	if loseStateAgain {
		w.check(os.RemoveAll(state))
		w.check(os.Mkdir(state, 0o700))
	}
	w.check(os.RemoveAll(database + "-wal"))
	w.check(os.RemoveAll(database + "-shm"))
	w.check(os.WriteFile(database, backup, 0o600))
	w.start()
	w.check(w.watch.Sweep(w.t.Context()))
	return applied, approved
}

// newestRun returns the only environment's newest run, as lists show it.
func (w *world) newestRun() storage.ListedRun {
	w.t.Helper()
	w.check(w.watch.Idle(w.t.Context()))
	db := forgetest.Must(store.Open(w.t.Context(), w.watch.Database))
	defer db.Close()
	return forgetest.Must(storage.New(db, time.Now).NewestRuns(w.t.Context(), 1))[0]
}
