package git

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/chant-bot/chant/engine/drivers/exec"
)

// idleTime is how long an unused resident process runs.
const idleTime = 30 * time.Second

// resident is a git command that serves many requests. It starts on demand and
// ends when idle, so a clone needs no Close.
type resident struct {
	repo  *repository
	args  []string
	onEnd func() // called with mu held; may be nil

	mu   sync.Mutex
	live *conversation
	idle *time.Timer
}

// request runs an exchange that is safe to repeat, because the process may have
// ended while idle. The caller holds mu.
func (r *resident) request(ctx context.Context, exchange func(*conversation) error) error {
	for attempt := 0; ; attempt++ {
		if err := r.start(ctx); err != nil {
			return err
		}
		err := r.talk(ctx, exchange)
		if _, broken := errors.AsType[*brokenError](err); !broken || attempt > 0 {
			return err
		}
	}
}

func (r *resident) start(ctx context.Context) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	r.used()
	// A process whose repository was removed would report every ref as missing.
	dir, err := os.Stat(r.repo.gitDir())
	if r.live != nil && (err != nil || !os.SameFile(dir, r.live.dir)) {
		r.drop()
	}
	if err != nil || r.live != nil {
		return err
	}
	r.live, err = r.repo.converse(ctx, dir, r.args...)
	return err
}

// talk runs an exchange with the running process, and ends the process if ctx ends first.
func (r *resident) talk(ctx context.Context, exchange func(*conversation) error) error {
	stop := context.AfterFunc(ctx, r.live.close)
	err := exchange(r.live)
	_, broken := errors.AsType[*brokenError](err)
	if !stop() || broken {
		r.drop()
	}
	if broken && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// used postpones the idle end, and ends the least recently used process if there are too many. The caller holds mu.
func (r *resident) used() {
	if r.idle == nil {
		r.idle = time.AfterFunc(idleTime, r.end)
	}
	r.idle.Reset(idleTime)
	// A locked process is in use, so leave it to its idle timer.
	if surplus := r.repo.residents.touch(r); surplus != nil && surplus.mu.TryLock() {
		defer surplus.mu.Unlock()
		surplus.endLocked()
	}
}

// end ends the process. A later request starts another.
func (r *resident) end() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.endLocked()
}

func (r *resident) endLocked() {
	if r.idle != nil {
		r.idle.Stop()
	}
	r.repo.residents.remove(r)
	r.drop()
}

func (r *resident) drop() {
	if r.live != nil {
		r.live.close()
		r.live = nil
	}
	if r.onEnd != nil {
		r.onEnd()
	}
}

// brokenError means that a conversation has ended or is out of step, so its process cannot be used again.
type brokenError struct{ err error }

func (b *brokenError) Error() string { return b.err.Error() }
func (b *brokenError) Unwrap() error { return b.err }

// conversation is a running git process, with one socket as its input and output. It exits when the socket
// closes, so it outlives the context that started it but not this process.
type conversation struct {
	conn  *os.File
	in    *bufio.Reader
	dir   fs.FileInfo // the git directory at the start
	close func()
	// wait returns why the process failed, once it has ended.
	wait func() error
}

// converse starts a conversation. It uses a socket because exec.Run, which starts every process, returns a
// pipe's output only at the end.
func (r *repository) converse(ctx context.Context, dir fs.FileInfo, args ...string) (*conversation, error) {
	ours, theirs, err := socketPair()
	if err != nil {
		return nil, fmt.Errorf("starting git %s: %w", args[0], err)
	}
	cmd := exec.Cmd{
		Args: append([]string{"sh", "-c", `exec "$0" "$@" >&0`, r.cmd.program}, args...),
		Dir:  r.cmd.dir, Env: r.cmd.env, Stdin: theirs, MaxOutput: 1 << 20, Grace: time.Second,
	}
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	ended := make(chan error, 1)
	go func() {
		res, err := exec.Run(running, cmd)
		r.cmd.health.observe(res)
		if err == nil {
			err = failure("git "+args[0], res)
		}
		ended <- err
		_ = theirs.Close()
	}()
	return &conversation{
		conn: ours, in: bufio.NewReaderSize(ours, 64<<10), dir: dir,
		close: func() { _ = ours.Close(); cancel() },
		wait:  sync.OnceValue(func() error { return <-ended }),
	}, nil
}

func socketPair() (ours, theirs *os.File, err error) {
	syscall.ForkLock.RLock() // or a child that starts now inherits the sockets
	defer syscall.ForkLock.RUnlock()
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err != nil {
		return nil, nil, err
	}
	unix.CloseOnExec(fds[0])
	unix.CloseOnExec(fds[1])
	if err := unix.SetNonblock(fds[0], true); err != nil { // so that close wakes a reader
		return nil, nil, errors.Join(err, unix.Close(fds[0]), unix.Close(fds[1]))
	}
	return os.NewFile(uintptr(fds[0]), "git"), os.NewFile(uintptr(fds[1]), "git"), nil
}

func (v *conversation) send(request string) error {
	if _, err := io.WriteString(v.conn, request); err != nil {
		return &brokenError{fmt.Errorf("writing to git: %w", err)}
	}
	return nil
}

func (v *conversation) line() (string, error) {
	line, err := v.in.ReadString('\n')
	if err != nil {
		return "", &brokenError{fmt.Errorf("reading from git: %w", err)}
	}
	return line[:len(line)-1], nil
}
