package terraform

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine/digest"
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
	// spare is set if it stands in for the root's own path, which an apply is using.
	spare bool
}

// errShowsPath means that a plan made in the spare path has that path in a value.
var errShowsPath = errors.New("the plan depends on its working directory")

// fixPath gives the following runs the paths that every plan and apply of the root has.
func (r *runner) fixPath(ctx context.Context) error {
	cfg := r.cfg
	if cfg.Wall.Mounts() || r.fixed != nil {
		return nil
	}
	id := fmt.Sprintf("%d %q %q %q %q", os.Geteuid(), cfg.StateDir, cfg.Scope, r.rel, r.target.Root.Workspace)
	err := r.takePath(ctx, id, false)
	if errors.Is(err, exec.ErrRunning) {
		err = r.takePath(ctx, id+" spare", true)
	}
	if err != nil {
		return fmt.Errorf("preparing the working directory of root %s: %w", r.target.Root.Name, err)
	}
	return nil
}

func (r *runner) takePath(ctx context.Context, id string, spare bool) error {
	name, temp := fmt.Sprintf("chant-%.8x", sha256.Sum256([]byte(id))), filepath.Dir(r.scratch)
	lockFile := filepath.Join(cmp.Or(r.cfg.StateDir, temp), name+".lock")
	lock, err := r.lockPath(ctx, lockFile)
	if err != nil {
		return err
	}
	fixed := &fixedPath{dir: filepath.Join(temp, name), lock: lock, spare: spare}
	if err := r.recreate(ctx, fixed.dir, lockFile); err != nil {
		lock.Unlock()
		return err
	}
	r.fixed = fixed
	return r.fixCopies()
}

// fixCopies names the copies of credential files by the fixed path, because Terragrunt or a hook
// may write a variable's value into the plan.
func (r *runner) fixCopies() error {
	if r.env.files.Dir() == "" {
		return nil
	}
	link := filepath.Join(r.fixed.dir, "files")
	for i, pair := range r.env.pairs {
		r.env.pairs[i] = strings.ReplaceAll(pair, r.env.files.Dir(), link)
	}
	return os.Symlink(r.env.files.Dir(), link)
}

// lockPath waits for a path. A plan that may use the spare one gets exec.ErrRunning instead of waiting for an apply.
func (r *runner) lockPath(ctx context.Context, lockFile string) (*exec.FileLock, error) {
	for r.maySpare && ctx.Err() == nil {
		if last, _ := os.ReadFile(lockFile); len(last) > 0 {
			if status, err := exec.Recover(filepath.Join(string(last), applyDir)); err == nil && status.State == exec.Running {
				return nil, exec.ErrRunning
			}
		}
		briefly, cancel := context.WithTimeout(ctx, time.Second)
		lock, err := exec.LockFile(briefly, lockFile)
		if cancel(); !errors.Is(err, context.DeadlineExceeded) {
			return lock, err
		}
	}
	return exec.LockFile(ctx, lockFile)
}

// checkSpare returns errShowsPath if a plan would differ in the root's own path.
func (r *runner) checkSpare(plan digest.Value) error {
	if r.fixed == nil || !r.fixed.spare {
		return nil
	}
	text, err := plan.MarshalJSON()
	if bytes.Contains(text, []byte(filepath.Base(r.fixed.dir))) {
		return errShowsPath
	}
	return err
}

// recreate points the links at this run. An apply can outlive the server and its lock,
// so the lock file names the last run, and that run's apply is awaited.
func (r *runner) recreate(ctx context.Context, dir, lockFile string) error {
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
		os.WriteFile(lockFile, []byte(r.target.RunDir), 0o600),
		os.Symlink(strings.TrimSuffix(r.target.Worktree, "/"+r.target.CheckoutName), filepath.Join(dir, "work")),
		os.Symlink(filepath.Join(r.scratch, "tmp"), filepath.Join(dir, "tmp")),
	)
}

// top is the checkout's path as the root's code sees it.
func (r *runner) top() string {
	switch {
	case r.cfg.Wall.Mounts():
		return filepath.Join(mountedCheckout, r.target.CheckoutName)
	case r.fixed != nil:
		return filepath.Join(r.fixed.dir, "work", r.target.CheckoutName)
	}
	return r.target.Worktree
}

// showFixed makes a command see the fixed paths.
func (r *runner) showFixed(cmd *exec.Cmd, view *exec.View, rel string) {
	switch {
	case r.cfg.Wall.Mounts():
		view.Moved, view.Tmp = exec.Mount{From: r.target.Worktree, At: r.top()}, filepath.Join(r.scratch, "tmp")
		cmd.Env = append(cmd.Env, "TMPDIR=/tmp")
	case r.fixed != nil:
		cmd.Env = append(cmd.Env, "PWD="+filepath.Join(r.top(), rel), "TMPDIR="+r.fixed.tmp())
	}
}

// tmp is the TMPDIR of a root's commands, or "" without a fixed path.
func (f *fixedPath) tmp() string {
	if f == nil {
		return ""
	}
	return filepath.Join(f.dir, "tmp")
}

func (f *fixedPath) release(inUse bool) {
	if !inUse {
		_ = os.RemoveAll(f.dir)
	}
	f.lock.Unlock()
}
