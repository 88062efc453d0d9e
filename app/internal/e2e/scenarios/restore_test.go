package scenarios_test

import (
	"os"
	"path/filepath"

	"github.com/chant-bot/chant/forges/forgetest"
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
