package terraform

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/exec"
)

// mountedCheckout is the checkout's path in a sandbox that mounts. It ends up in plans
// and states through path.cwd and abspath, so it must never change.
const mountedCheckout = "/chant-work"

// fixedPath stands in for mounts: a locked directory with links to one run's checkout and
// temporary directory. Terraform reports its working directory as PWD names it.
type fixedPath struct {
	dir  string
	lock *exec.FileLock
}

// fixPath gives the following runs the paths that every plan and apply of the root has.
func (w *workdir) fixPath(ctx context.Context) error {
	cfg := w.d.cfg
	if cfg.Wall.Mounts() || w.fixed != nil {
		return nil
	}
	name := fmt.Sprintf("chant-%.8x", sha256.Sum256(fmt.Appendf(nil, "%d %q %q %q %q", os.Geteuid(), cfg.StateDir, cfg.Scope, w.rel, w.t.Root.Workspace)))
	temp := filepath.Dir(w.scratch)
	lockFile := filepath.Join(cmp.Or(cfg.StateDir, temp), name+".lock")
	lock, err := exec.LockFile(ctx, lockFile)
	if err == nil {
		fixed := &fixedPath{dir: filepath.Join(temp, name), lock: lock}
		if err = w.recreate(ctx, fixed.dir, lockFile); err == nil {
			w.fixed = fixed
			return nil
		}
		lock.Unlock()
	}
	return fmt.Errorf("preparing the working directory of root %s: %w", w.t.Root.Name, err)
}

// recreate points the links at this run. An apply can outlive the server and its lock,
// so the lock file names the last run, and that run's apply is awaited.
func (w *workdir) recreate(ctx context.Context, dir, lockFile string) error {
	last, err := os.ReadFile(lockFile)
	if err == nil && len(last) > 0 {
		_, err = exec.AwaitRecovered(ctx, filepath.Join(string(last), applyDir))
	}
	if err != nil && !errors.Is(err, exec.ErrNotStarted) && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o711)); err != nil { //nolint:gosec // the run's user passes through
		return err
	}
	return errors.Join(
		os.WriteFile(lockFile, []byte(w.t.RunDir), 0o600),
		os.Symlink(strings.TrimSuffix(w.t.Worktree, "/"+w.t.CheckoutName), filepath.Join(dir, "work")),
		os.Symlink(filepath.Join(w.scratch, "tmp"), filepath.Join(dir, "tmp")),
	)
}

// top is the checkout's path as the root's code sees it.
func (w *workdir) top() string {
	switch {
	case w.d.cfg.Wall.Mounts():
		return filepath.Join(mountedCheckout, w.t.CheckoutName)
	case w.fixed != nil:
		return filepath.Join(w.fixed.dir, "work", w.t.CheckoutName)
	}
	return w.t.Worktree
}

// showFixed makes a command see the fixed paths.
func (w *workdir) showFixed(cmd *exec.Cmd, view *exec.View, rel string) {
	switch {
	case w.d.cfg.Wall.Mounts():
		view.Moved, view.Tmp = exec.Mount{From: w.t.Worktree, At: w.top()}, filepath.Join(w.scratch, "tmp")
		cmd.Env = append(cmd.Env, "TMPDIR=/tmp")
	case w.fixed != nil:
		cmd.Env = append(cmd.Env, "PWD="+filepath.Join(w.top(), rel), "TMPDIR="+filepath.Join(w.fixed.dir, "tmp"))
	}
}

func (f *fixedPath) release(inUse bool) {
	if !inUse {
		_ = os.RemoveAll(f.dir)
	}
	f.lock.Unlock()
}
