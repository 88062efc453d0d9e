package git

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

// crowdedCheckout returns a remote with many tags, and a user's checkout whose refs are packed.
func crowdedCheckout(t *testing.T) (remote, dir string) {
	t.Helper()
	remote, _ = crowdedClone(t)
	dir = t.TempDir()
	gittest.Run(t, dir, "clone", "--quiet", "--branch=main", remote, ".")
	gittest.Run(t, dir, "pack-refs", "--all")
	return remote, dir
}

// pushChild opens a checkout, and pushes a new commit on top of main.
func pushChild(t *testing.T, dir string) (c *Clone, parent, child string) {
	t.Helper()
	c = must[*Clone](t)(Existing(t.Context(), dir, Access{}))
	t.Cleanup(c.Close)
	if !c.repo.hasManyRefs() {
		t.Fatal("the checkout is not crowded")
	}
	parent = must[string](t)(c.Resolve(t.Context(), "refs/remotes/origin/main"))
	by := Signature{Person: Person{Name: "a", Email: "a@example.com"}, At: time.Unix(1, 0)}
	tree := must[string](t)(c.TreeOf(t.Context(), parent))
	child = must[string](t)(c.WriteCommit(CommitSpec{Tree: tree, Parents: []string{parent}, Author: by, Committer: by}))
	if err := c.PushRef(t.Context(), child, "refs/heads/main", parent); err != nil {
		t.Fatal(err)
	}
	return c, parent, child
}

func TestAPushWithoutPackedRefsMovesTheTrackingRef(t *testing.T) {
	t.Parallel()
	remote, dir := crowdedCheckout(t)
	packed := must[[]byte](t)(os.ReadFile(filepath.Join(dir, ".git", "packed-refs")))
	c, parent, child := pushChild(t, dir)
	if c.repo.withoutPackedRefs(t.TempDir(), []Move{{Ref: "refs/heads/main", New: child}, {Ref: "refs/chant/lease/a"}}) == nil {
		t.Error("git sees the packed refs")
	}
	there, here := gittest.Run(t, remote, "rev-parse", "main"), gittest.Run(t, dir, "rev-parse", "origin/main")
	if there != child || here != child {
		t.Errorf("the remote has %s and the tracking ref %s, want %s", there, here, child)
	}
	if log := gittest.Run(t, dir, "reflog", "origin/main"); !strings.Contains(log, "update by push") {
		t.Errorf("the reflog is %q", log)
	}
	if after := must[[]byte](t)(os.ReadFile(filepath.Join(dir, ".git", "packed-refs"))); string(after) != string(packed) {
		t.Error("the packed refs changed")
	}
	err := c.PushRef(t.Context(), "", "refs/heads/main", parent)
	if rejected, ok := errors.AsType[*Rejected](err); !ok || !rejected.Stale {
		t.Errorf("a push on an old tip: %v", err)
	}
	gittest.Run(t, dir, "fsck", "--strict")
}

func TestACrowdedCheckoutDeletesAPackedTrackingRef(t *testing.T) {
	t.Parallel()
	remote, dir := crowdedCheckout(t)
	gittest.Run(t, remote, "branch", "side", "main")
	gittest.Run(t, dir, "fetch", "--quiet")
	gittest.Run(t, dir, "pack-refs", "--all")
	c, parent, _ := pushChild(t, dir)
	if err := c.PushRef(t.Context(), "", "refs/heads/side", parent); err != nil {
		t.Fatal(err)
	}
	if left := gittest.Run(t, dir, "for-each-ref", "refs/remotes/origin/side"); left != "" {
		t.Errorf("%s is left", left)
	}
}

// In each case the address of the remote is right only if git reads its configuration as usual.
func TestACrowdedCheckoutPushesWithItsConfiguration(t *testing.T) {
	t.Parallel()
	for name, commands := range map[string][]string{
		"an include":            {"config include.path more", "config -f .git/more remote.origin.pushurl REMOTE"},
		"a conditional include": {"config includeIf.gitdir:DIR/.git.path more", "config -f .git/more remote.origin.pushurl REMOTE"},
		"a worktree's settings": {"config extensions.worktreeConfig true", "config --worktree remote.origin.pushurl REMOTE"},
		"a relative address":    {"config remote.origin.pushurl RELATIVE"},
	} {
		for _, from := range []string{".", "dir"} {
			t.Run(name+" from "+from, func(t *testing.T) {
				t.Parallel()
				remote, dir := crowdedCheckout(t)
				dir = must[string](t)(filepath.EvalSymlinks(dir))
				relative := must[string](t)(filepath.Rel(dir, must[string](t)(filepath.EvalSymlinks(remote))))
				gittest.Run(t, dir, "config", "remote.origin.url", filepath.Join(dir, "missing"))
				for _, command := range commands {
					command = strings.NewReplacer("REMOTE", remote, "DIR", dir, "RELATIVE", relative).Replace(command)
					gittest.Run(t, dir, strings.Fields(command)...)
				}
				pushChild(t, filepath.Join(dir, from))
			})
		}
	}
}
