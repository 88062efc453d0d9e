package sandbox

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
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
)

// mountedCheckout is the checkout's path in a sandbox that mounts. It ends up in plans
// and states through path.cwd and abspath, so it must never change.
const mountedCheckout = "/chant-work"

// fixedPath gives a root the same path in every run, in a sandbox that cannot mount. It is a locked directory
// with links to the run's checkout and temporary directory. It works because Terraform takes its working
// directory from PWD.
type fixedPath struct {
	dir  string
	lock *exec.FileLock
	// spare is set for a root's second path, which a plan uses while an apply has the first.
	spare bool
}

// ErrShowsPath means that a plan which ran under the spare path has that path in one of its values.
var ErrShowsPath = errors.New("the plan depends on its working directory")

// FixPath makes later commands see the same paths in every plan and apply of the root, because values such as
// path.cwd end up in the plan.
func (r *Runner) FixPath(ctx context.Context) error {
	cfg := r.Config
	if cfg.Wall.Mounts() || r.fixed != nil {
		return nil
	}
	id := fmt.Sprintf("%d %q %q %q %q", os.Geteuid(), cfg.StateDir, cfg.Scope, r.Rel, r.Target.Root.Workspace)
	err := r.takePath(ctx, id, false)
	if errors.Is(err, exec.ErrRunning) {
		err = r.takePath(ctx, id+" spare", true)
	}
	if err != nil {
		return fmt.Errorf("preparing the working directory of root %s: %w", r.Target.Root.Name, err)
	}
	return nil
}

func (r *Runner) takePath(ctx context.Context, id string, spare bool) error {
	name := fmt.Sprintf("chant-%.8x", sha256.Sum256([]byte(id)))
	temp := filepath.Dir(r.Scratch)
	lockFile := filepath.Join(cmp.Or(r.Config.StateDir, temp), name+".lock")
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

// fixCopies makes variables refer to the copied credential files through the fixed path, because Terragrunt or a
// hook may write a variable's value into the plan.
func (r *Runner) fixCopies() error {
	if r.Env.Files.Dir() == "" {
		return nil
	}
	link := filepath.Join(r.fixed.dir, "files")
	for i, pair := range r.Env.Pairs {
		r.Env.Pairs[i] = strings.ReplaceAll(pair, r.Env.Files.Dir(), link)
	}
	return os.Symlink(r.Env.Files.Dir(), link)
}

// lockPath waits for the lock of a fixed path. If an apply holds it and the spare path may be used, it returns
// exec.ErrRunning instead.
func (r *Runner) lockPath(ctx context.Context, lockFile string) (*exec.FileLock, error) {
	for r.MaySpare && ctx.Err() == nil {
		if last, _ := os.ReadFile(lockFile); len(last) > 0 {
			if status, err := exec.Recover(filepath.Join(string(last), layout.ApplyDir)); err == nil && status.State == exec.Running {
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

// CheckSpare returns ErrShowsPath if a plan contains the spare path.
func (r *Runner) CheckSpare(plan digest.Value) error {
	if r.fixed == nil || !r.fixed.spare {
		return nil
	}
	text, err := plan.MarshalJSON()
	if bytes.Contains(text, []byte(filepath.Base(r.fixed.dir))) {
		return ErrShowsPath
	}
	return err
}

// recreate points the links of a fixed path at this run. It first waits for the apply of the previous run, which
// the lock file names, because an apply can outlive the process that held the lock.
func (r *Runner) recreate(ctx context.Context, dir, lockFile string) error {
	last, err := os.ReadFile(lockFile)
	if err == nil && len(last) > 0 {
		_, err = exec.AwaitRecovered(ctx, filepath.Join(string(last), layout.ApplyDir))
	}
	if err != nil && !errors.Is(err, exec.ErrNotStarted) && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o711)); err != nil { //nolint:gosec // the sandbox's user must reach the links inside
		return err
	}
	return errors.Join(
		os.WriteFile(lockFile, []byte(r.Target.RunDir), 0o600),
		os.Symlink(strings.TrimSuffix(r.Target.Worktree, "/"+r.Target.CheckoutName), filepath.Join(dir, "work")),
		os.Symlink(filepath.Join(r.Scratch, "tmp"), filepath.Join(dir, "tmp")),
	)
}

// Top returns the checkout's path as the root's code sees it.
func (r *Runner) Top() string {
	switch {
	case r.Config.Wall.Mounts():
		return filepath.Join(mountedCheckout, r.Target.CheckoutName)
	case r.fixed != nil:
		return filepath.Join(r.fixed.dir, "work", r.Target.CheckoutName)
	}
	return r.Target.Worktree
}

// showFixed makes a command see the fixed paths.
func (r *Runner) showFixed(cmd *exec.Cmd, view *exec.View, rel string) {
	switch {
	case r.Config.Wall.Mounts():
		view.Moved = exec.Mount{From: r.Target.Worktree, At: r.Top()}
		view.Tmp = filepath.Join(r.Scratch, "tmp")
		cmd.Env = append(cmd.Env, "TMPDIR=/tmp")
	case r.fixed != nil:
		cmd.Env = append(cmd.Env, "PWD="+filepath.Join(r.Top(), rel), "TMPDIR="+r.fixed.tmp())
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
