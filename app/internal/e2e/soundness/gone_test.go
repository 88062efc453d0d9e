//go:build e2e || soak

package soundness_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges/forgetest"
)

// openGroups are the groups of prod that the ledger says have not ended.
func (w *world) openGroups() record.Groups {
	w.t.Helper()
	path := record.GroupsPath("", "prod")
	if len(w.onLedger(path)) == 0 {
		return record.Groups{}
	}
	return must(record.ParseGroups(path, []byte(w.git("show", ledgerRef+":"+path))))(w.t)
}

// machine moves the files of one machine away and those of another in their place.
func (w *world) machine(from, to string) {
	w.t.Helper()
	w.server.kill()
	here := filepath.Join(w.Dir, "server")
	if err := os.Rename(here, here+from); err != nil {
		w.t.Fatal(err)
	}
	if err := os.Rename(here+to, here); err != nil && !os.IsNotExist(err) {
		w.t.Fatal(err)
	}
	// Its holder would be waited for.
	w.git("update-ref", "-d", "refs/chant/lease/ci-apply/prod")
	w.start()
}

// dies kills the server and all that it started where a group of net and app applied, and
// before anybody was given a state.
func dies(t *testing.T, w *world, pr *forgetest.Pull) (merge string) {
	t.Helper()
	w.approved(pr)
	merge = w.merged(pr, "merge")
	at := w.tool.at(t, "apply", "end")
	w.green(merge)
	at.wait(w.ctx)
	below := descendants(t, w.server.cmd.Process.Pid)
	w.server.kill()
	for _, pid := range below {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
	at.release()
	return merge
}
