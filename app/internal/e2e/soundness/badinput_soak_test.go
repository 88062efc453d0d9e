//go:build soak

package soundness_test

import (
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// If the backend rejects a group member's state, chant stores it locally and does not
// create those resources again before the state is pushed.
func TestWhatNoBackendTookIsNotMadeAgain(t *testing.T) {
	t.Parallel()
	w := newWorld(t, grouped(), settings{})
	refusing := filepath.Join(w.State, "refusing")
	if err := os.WriteFile(w.tool.path, fmt.Appendf(nil, refusingTool, refusing, w.tool.terraform), 0o755); err != nil {
		t.Fatal(err)
	}
	must(os.Create(refusing))(t)
	w.start()
	pr := w.changeBoth("two")
	w.approved(pr)
	merge := w.merged(pr, "merge")
	w.green(merge)
	w.awaitStatus(pr.Head(), "chant/apply", "failure", "net")
	w.holds("net", "")
	w.holds("app", "reads two")
	kept := must(filepath.Glob(filepath.Join(w.Dir, "server", "locks", "kept", "*")))(t)
	if len(kept) != 1 || !strings.Contains(w.note(pr), kept[0]) {
		t.Fatalf("kept are %v\n%s", kept, w.shown())
	}

	if err := os.Remove(refusing); err != nil {
		t.Fatal(err)
	}
	must(w.Forge.As(w.Alice).Comment(pr, "chant apply"))(t)
	w.awaitStatus(pr.Head(), "chant/apply", "failure", "an earlier group apply")
	w.awaitNote(pr, "root net is not planned: an apply left an unpushed state in "+kept[0])
	w.holds("net", "")

	text := must(os.ReadFile(kept[0]))(t)
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "main.tf"), []byte(plain("two")), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"init", "-backend-config=path=" + w.StateFile("net")}, {"state", "push", kept[0]}} {
		cmd := osexec.Command(w.tool.terraform, args...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
	must(w.Forge.As(w.Alice).Comment(pr, "chant apply"))(t)
	w.awaitStatus(pr.Head(), "chant/apply", "success", "")
	w.holds("net", "two")
	w.eachOnce("net", "app")
	if now := must(os.ReadFile(w.StateFile("net")))(t); !strings.Contains(string(now), idIn(t, text)) {
		t.Errorf("what was made was made again: %s", now)
	}
	if got := w.applied("prod"); got != merge {
		t.Errorf("the ledger says %q was applied, want %q", got, merge)
	}
}
