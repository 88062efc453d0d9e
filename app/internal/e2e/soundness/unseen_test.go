//go:build e2e || soak

package soundness_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/chant-bot/chant/forges/forgetest"
)

// The server, the supervisor and terraform all die: nobody saw how the step
// ended, so its plan is never applied again. A fresh plan of the same commit
// would create again, so it waits for a person.
func TestAnApplyNobodySawEndIsPlannedAnewAndNotRepeated(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneRoot(), settings{})
	w.start()
	pr := w.propose("two", tf("app", plain("two")))
	w.approved(pr)
	merge := w.merged(pr, "merge")
	running := w.tool.at(t, "apply", "start")
	w.green(merge)
	running.wait(w.ctx)
	planned := w.tool.runs("plan")
	below := descendants(t, w.server.cmd.Process.Pid)
	w.server.kill()
	for _, pid := range below {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}
	running.release()
	w.start()
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "waits: the apply of app was interrupted")
	w.awaitNote(pr, "In `app`: `terraform_data.")
	w.sweep()
	if n := w.tool.runs("plan") - planned; n != 1 {
		t.Errorf("%d fresh plans, want one", n)
	}
	w.resumeInterrupted(pr, 1)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("app", "two")
	if n := w.tool.runs("apply"); n != 2 { // one that died before it did anything, and one of the new plan
		t.Errorf("terraform applied %d times", n)
	}
	if got := w.applied("prod"); got != merge {
		t.Errorf("the ledger says %q was applied", got)
	}
}

// resumeInterrupted checks that a merge waits after so many runs of terraform apply, and then asks for another.
func (w *world) resumeInterrupted(pr *forgetest.Pull, applies int) {
	w.t.Helper()
	w.awaitStatus(pr.Head(), "chant/apply", "pending", "was interrupted")
	w.awaitNote(pr, "may exist outside the state")
	if n := w.tool.runs("apply"); n != applies {
		w.t.Fatalf("terraform applied %d times before anyone asked, want %d", n, applies)
	}
	must(w.Forge.As(w.Alice).Comment(pr, "chant apply"))(w.t)
}

// descendants are the processes that a process started, and theirs.
func descendants(t *testing.T, pid int) []int {
	t.Helper()
	var out []int
	for _, path := range must(filepath.Glob("/proc/[0-9]*/stat"))(t) {
		data, err := os.ReadFile(path)
		if err != nil {
			continue // it ended meanwhile
		}
		_, rest, _ := strings.Cut(string(data), ") ")
		fields := strings.Fields(rest)
		child, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
		if len(fields) > 1 && fields[1] == fmt.Sprint(pid) {
			out = append(append(out, child), descendants(t, child)...)
		}
	}
	return out
}
