package terraform

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// hold keeps the lock of a root's state: a console holds it while its input is
// open (see holdCall). It runs under a supervisor and outlives this process, as an apply does, so
// that nobody writes a state whose resources are in a journal.
type hold struct {
	dir  string // of the supervised console
	pipe string // its input
	s    *exec.Supervised
}

// locker takes, checks and releases the state lock of one initialised root.
type locker struct {
	tf      *runner
	backend *stateBackend
}

// endTime bounds the end of a console that was told to end.
const endTime = time.Minute

// hold takes the lock of the root's state, or finds it held by a console of an
// earlier call. Somebody else's lock is waited for as long as any run does.
func (l locker) hold(ctx context.Context) (*hold, error) {
	patience := time.NewTimer(l.tf.cfg.LockTimeout)
	defer patience.Stop()
	defer func() { _ = l.tf.tree.Remove(filepath.Join(l.tf.rel, promptFile)) }()
	for n := 1; ; n++ {
		h := holdAt(l.tf.target.RunDir, n)
		st, err := exec.Recover(h.dir)
		if err != nil && !errors.Is(err, exec.ErrNotStarted) {
			return nil, fmt.Errorf("locking the state of root %s: %w", l.tf.target.Root.Name, err)
		}
		if err != nil || st.State == exec.Exited || st.State == exec.Unknown {
			continue // an earlier console's
		}
		if st.State == exec.None {
			if err := l.startConsole(ctx, h); err != nil {
				return nil, fmt.Errorf("locking the state of root %s: %w", l.tf.target.Root.Name, err)
			}
		}
		ended, err := h.await(ctx, l.holdFiller())
		if err != nil || ended == nil {
			return h, err
		}
		failure := l.tf.failure(call{args: []string{"console"}}, *ended)
		if !says(string(ended.Stderr), "state lock") {
			return nil, failure
		}
		select {
		case <-patience.C:
			return nil, failure
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-time.After(time.Second):
		}
	}
}

func holdAt(runDir string, n int) *hold {
	dir := filepath.Join(runDir, "hold", strconv.Itoa(n))
	return &hold{dir: dir, pipe: filepath.Join(runDir, "console", strconv.Itoa(n))}
}

// startConsole starts a console that reads from the hold's pipe. With the member's
// hold file, so that no apply of the member itself runs beside it.
func (l locker) startConsole(ctx context.Context, h *hold) error {
	if err := os.MkdirAll(filepath.Dir(h.pipe), 0o711); err != nil { //nolint:gosec // as a run directory
		return err
	}
	if err := syscall.Mkfifo(h.pipe, 0o600); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	args, err := l.holdCall()
	if err != nil {
		return err
	}
	l.tf.more = append(l.tf.more, h.pipe)
	cmd, err := l.tf.command(call{args: args, stdin: h.pipe, detached: true})
	if err != nil {
		return err
	}
	cmd.Env = append(cmd.Env, "TF_INPUT=1")
	if cmd.Hold, err = l.tf.cfg.holdFile(l.tf.target.Member); err != nil {
		return err
	}
	h.s, err = exec.StartSupervised(ctx, h.dir, cmd)
	return err
}

// localState is where the local backend of an initialised root keeps its state,
// "" for another backend.
func (b *stateBackend) localState() (string, error) {
	kind, config, err := b.settings()
	if err != nil || kind != "local" && kind != "" {
		return "", err
	}
	const name = "terraform.tfstate"
	path, _ := config.Get("path").Text()
	if !b.tf.inDefaultWorkspace() {
		dir, _ := config.Get("workspace_dir").Text()
		if dir == "" {
			dir = name + ".d"
		}
		return filepath.Join(dir, b.tf.target.Root.Workspace, name), nil
	}
	if path == "" {
		path = name
	}
	return path, nil
}

// pipeSize is more than a pipe holds anywhere.
func pipeSize() int { return 16*os.Getpagesize() + 1 }

// await returns once the console reads its input, which it does with the lock
// held, or how it ended before that.
func (h *hold) await(ctx context.Context, filler string) (ended *exec.Result, err error) {
	// For both, so that opening it waits for nobody and it is never broken.
	pipe, err := os.OpenFile(h.pipe, os.O_RDWR, 0)
	if err != nil {
		return nil, fmt.Errorf("opening the input of a console: %w", err)
	}
	// A console that is abandoned while it starts would take the lock and never release it.
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(endTime, cancel) })()
	type end struct {
		st  exec.Status
		err error
	}
	ends := make(chan end, 1)
	go func() {
		st, err := exec.AwaitRecovered(lasting, h.dir)
		ends <- end{st, err}
	}()
	read := make(chan error, 1) // for one that nobody waits for
	go func() {
		// More than the pipe holds goes in only once some of it was read.
		_, err := pipe.WriteString(strings.Repeat(filler, pipeSize()))
		read <- err
	}()
	select {
	case err = <-read:
		return nil, errors.Join(err, pipe.Close())
	case e := <-ends:
		_ = pipe.Close() // ends the write
		if e.err == nil && e.st.State != exec.Exited {
			e.err = errors.New("the console's exit status is unknown")
		}
		return &e.st.Result, e.err
	}
}

// release ends the console, and with it the lock.
func (h *hold) release(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), endTime)
	defer cancel()
	pipe, err := os.OpenFile(h.pipe, os.O_WRONLY|syscall.O_NONBLOCK, 0)
	switch {
	case errors.Is(err, syscall.ENXIO):
		return nil // nothing reads it any more
	case err == nil:
		defer func() { _ = pipe.Close() }()
		go sayExit(pipe)
	}
	if err == nil && h.s != nil {
		_, err = h.s.Wait(ctx)
	} else if err == nil {
		_, err = exec.AwaitRecovered(ctx, h.dir)
	}
	if err != nil {
		return fmt.Errorf("releasing a state: %w", err)
	}
	return nil
}

// releaseAll ends the consoles that earlier calls for a member left.
func releaseAll(ctx context.Context, t engine.Target) error {
	for n := 1; ; n++ {
		h := holdAt(t.RunDir, n)
		st, err := exec.Recover(h.dir)
		switch {
		case errors.Is(err, exec.ErrNotStarted):
		case err != nil:
			return fmt.Errorf("releasing the state of root %s: %w", t.Root.Name, err)
		case st.State == exec.None:
			return nil
		case st.State == exec.Running:
			if err := h.release(ctx); err != nil {
				return err
			}
		}
	}
}

// proveLock checks that a held S3 lock excludes others. Some S3-compatible stores accept
// the conditional write that takes the lock without enforcing it.
func (l locker) proveLock(ctx context.Context) error {
	kind, _, err := l.backend.settings()
	if err != nil || kind != "s3" {
		return err
	}
	res, err := l.tf.run(ctx, lockProbe())
	if err == nil && res.ExitCode == 0 {
		return engine.Tell(fmt.Errorf(`root %s: its backend let two processes take the state lock, so nothing was applied; use a store that enforces locks, or set terraform.compose to "off"`, l.tf.target.Root.Name))
	}
	return err
}
