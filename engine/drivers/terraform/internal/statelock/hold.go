// Package statelock holds and inspects the lock of a root's state. Terraform has no command for either, so it
// uses commands that take the lock as a side effect.
package statelock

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
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/backends"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
)

// Hold is a state lock that an idle Terraform command holds while it waits for input. The command is called the
// console. Like an apply, it runs under a supervisor and outlives this process, so that nobody writes the state
// before an interrupted group is recovered.
type Hold struct {
	// dir is the supervisor's directory.
	dir string
	// pipe is the console's input.
	pipe string
	s    *exec.Supervised
}

// Locker takes, checks and releases the state lock of one initialised root.
type Locker struct {
	TF      *sandbox.Runner
	Backend *backends.Backend
}

// exitTimeout limits the wait for a console to exit.
const exitTimeout = time.Minute

// Hold takes the root's state lock, or adopts the console of an earlier call. If another process holds the lock,
// it waits up to Config.LockTimeout.
func (l Locker) Hold(ctx context.Context) (*Hold, error) {
	patience := time.NewTimer(l.TF.Config.LockTimeout)
	defer patience.Stop()
	defer func() { _ = l.TF.Tree.Remove(filepath.Join(l.TF.Rel, promptFile)) }()
	for n := 1; ; n++ {
		h := holdAt(l.TF.Target.RunDir, n)
		st, err := exec.Recover(h.dir)
		if err != nil && !errors.Is(err, exec.ErrNotStarted) {
			return nil, fmt.Errorf("locking the state of root %s: %w", l.TF.Target.Root.Name, err)
		}
		if err != nil || st.State == exec.Exited || st.State == exec.Unknown {
			continue // this number belongs to a console that has exited
		}
		if st.State == exec.None {
			if err := l.startConsole(ctx, h); err != nil {
				return nil, fmt.Errorf("locking the state of root %s: %w", l.TF.Target.Root.Name, err)
			}
		}
		ended, err := h.await(ctx, l.holdFiller())
		if err != nil || ended == nil {
			return h, err
		}
		failure := l.TF.Failure(sandbox.Call{Args: []string{"console"}}, *ended)
		if !tfoutput.Contains(string(ended.Stderr), "state lock") {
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

func holdAt(runDir string, n int) *Hold {
	dir := filepath.Join(runDir, "hold", strconv.Itoa(n))
	return &Hold{dir: dir, pipe: filepath.Join(runDir, "console", strconv.Itoa(n))}
}

// startConsole starts a console that reads from the hold's pipe. It also takes the root's apply lock, so that
// the root cannot be applied alone meanwhile.
func (l Locker) startConsole(ctx context.Context, h *Hold) error {
	if err := os.MkdirAll(filepath.Dir(h.pipe), 0o711); err != nil { //nolint:gosec // the sandbox's user must reach the pipe
		return err
	}
	if err := syscall.Mkfifo(h.pipe, 0o600); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	args, err := l.holdCall()
	if err != nil {
		return err
	}
	l.TF.ExtraWritable = append(l.TF.ExtraWritable, h.pipe)
	cmd, err := l.TF.BuildCommand(sandbox.Call{Args: args, Stdin: h.pipe, Detached: true})
	if err != nil {
		return err
	}
	cmd.Env = append(cmd.Env, "TF_INPUT=1")
	cmd.Hold, err = l.TF.Config.ApplyLockFile(l.TF.Target.Member)
	if err != nil {
		return err
	}
	h.s, err = exec.StartSupervised(ctx, h.dir, cmd)
	return err
}

// pipeSize returns more bytes than a pipe can buffer on any system.
func pipeSize() int { return 16*os.Getpagesize() + 1 }

// await waits until the console reads its input, which it does only with the lock held. If the console exits
// first, it returns the result.
func (h *Hold) await(ctx context.Context, filler string) (ended *exec.Result, err error) {
	// O_RDWR neither blocks until there is a reader, nor fails with EPIPE after it exits.
	pipe, err := os.OpenFile(h.pipe, os.O_RDWR, 0)
	if err != nil {
		return nil, fmt.Errorf("opening the input of a console: %w", err)
	}
	// A console that is abandoned while it starts would take the lock and never release it.
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(exitTimeout, cancel) })()
	type end struct {
		st  exec.Status
		err error
	}
	ends := make(chan end, 1)
	go func() {
		st, err := exec.AwaitRecovered(lasting, h.dir)
		ends <- end{st, err}
	}()
	read := make(chan error, 1) // buffered, because the console may exit first
	go func() {
		// This is more than the pipe buffers, so the write returns only once the console reads.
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

// Release ends the console, which releases the lock.
func (h *Hold) Release(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), exitTimeout)
	defer cancel()
	pipe, err := os.OpenFile(h.pipe, os.O_WRONLY|syscall.O_NONBLOCK, 0)
	switch {
	case errors.Is(err, syscall.ENXIO):
		return nil // the console has exited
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

// ReleaseAll ends every console that was started in a target's run directory.
func ReleaseAll(ctx context.Context, t engine.Target) error {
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
			if err := h.Release(ctx); err != nil {
				return err
			}
		}
	}
}
