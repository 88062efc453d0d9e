//go:build e2e || soak

package cli

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/forges/forgetest"
)

// mergeApproved merges an approved change to each of some files.
func (w *hosted) mergeApproved(files ...string) {
	changed := map[string]string{}
	for _, name := range files {
		changed[name] = "new"
	}
	forgetest.Must(w.repo.Commit("change", changed, w.forge.User("bob")))
	p := forgetest.Must(w.repo.OpenPullRequest(w.forge.User("bob"), "change", "main", "Change"))
	w.poll(Done, "--apply-on-merge")
	w.say("alice", p, w.approveLine(p))
	w.merge(p)
}

func TestAStoppedPollerFinishesItsStepAndTheNextOneContinues(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", nil)
	w.mergeApproved("a.txt", "b.txt")
	w.expect(Done, call(w.workspace, func(ctx context.Context, h *Host, o CIServeOptions) error {
		ctx, signal := context.WithCancel(ctx)
		defer signal()
		w.beforeApply = func(string) { signal() }
		return CIServe(ctx, h, o)
	}, w.stageFlags("--apply-on-merge")))
	w.has("a", "new")
	w.has("b", "b")

	w.beforeApply = nil
	w.poll(Done, "--apply-on-merge")
	w.has("b", "new")
}

func TestAJobOnAnotherMachineWaitsUntilItIsRunAgain(t *testing.T) {
	t.Parallel()
	w := newHosted(t, "github", "", nil)
	w.mergeApproved("b.txt")
	w.poll(Done, "")
	var claimed string
	w.beforeApply = func(string) { claimed = forgetest.Must(w.repo.Head("chant/lifecycle")) }
	w.poll(Done, "--apply-on-merge")
	w.beforeApply = nil
	w.write(filepath.Join(w.targets, "b"), "b")

	// Make the ledger look as if that machine had died during its step.
	remote := strings.TrimSpace(gittest.Run(t, w.dir, "remote", "get-url", "origin"))
	w.dir = t.TempDir()
	gittest.Run(t, w.dir, "clone", "-q", remote, ".")
	gittest.Run(t, w.dir, "push", "-qf", "origin", claimed+":refs/heads/chant/lifecycle")
	job := func(want int, flags string) {
		t.Helper()
		w.expect(want, call(w.workspace, JobApply, w.stageFlags(flags)))
	}
	job(Refused, "")
	if said := w.stdout + w.stderr; !strings.Contains(said, "comment `chant apply prod b` or run this again") {
		t.Errorf("nothing says what releases the root:\n%s", said)
	}
	job(Done, "--if-due")
	w.has("b", "b")
	job(Done, "")
	w.has("b", "new")
}
