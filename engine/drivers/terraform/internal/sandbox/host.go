// Package sandbox runs one Terraform command in the sandbox.
//
// Host.Open locks a root's directory and returns a Runner. The Runner chooses the binary, builds the
// environment, limits what a command can read and write, and masks secrets in its output. The driver's other
// packages decide which commands to run.
package sandbox

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/versions"
)

// Config has the settings of terraform.Config that decide how a command runs. They are described there.
type Config struct {
	Wall   exec.Wall
	Pool   *exec.Pool
	Limits exec.Limits

	Scope, ProjectBinary string
	StateDir, TempDir    string
	CacheDir, Mirror     string
	Private              []string
	ReadOnly, Writable   []string

	Env           []string
	Path          string
	PolicyNetwork bool

	LockTimeout, ApplyGrace time.Duration
}

// Parallel is the number of roots to work on at once, or 0 for no limit. While the command of one root
// runs, another can prepare its files or read its plan.
func (c *Config) Parallel() int { return 2 * c.Pool.Size() }

// MayWrite reports whether an apply may write to an absolute path.
func (c *Config) MayWrite(path string) bool {
	return slices.ContainsFunc(c.Writable, func(dir string) bool { return safefile.Within(dir, path) })
}

// isPrivate reports whether opening a path would expose the server's own files.
func (c *Config) isPrivate(path string) bool {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return true
	}
	return !c.MayWrite(path) && slices.ContainsFunc(append([]string{c.StateDir, "/proc"}, c.Private...), func(private string) bool {
		abs, err := filepath.Abs(private)
		if err == nil {
			abs, err = filepath.EvalSymlinks(abs)
		}
		if private == "" || err != nil {
			return false
		}
		return safefile.Within(abs, path) || safefile.Within(path, abs)
	})
}

// ApplyLockFile returns the file that every process of a root's apply keeps locked, or "" if applies are not
// serialised.
func (c *Config) ApplyLockFile(member string) (string, error) {
	if c.Scope == "" || c.StateDir == "" {
		return "", nil
	}
	dir := filepath.Join(c.StateDir, "applying")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", fmt.Errorf("creating the directory of apply locks: %w", err)
	}
	return filepath.Join(dir, RootKey(c.Scope, member)), nil
}

// RootKey returns a file name that identifies a root among those of all scopes.
func RootKey(scope, member string) string {
	key := sha256.Sum256([]byte(scope + "\x00" + member))
	return hex.EncodeToString(key[:])
}

// Host opens the directories of roots on this machine. It is safe for concurrent use.
type Host struct {
	Config   *Config
	versions *versions.Chooser
	dirs     *keyedLock
}

// NewHost returns a host that runs the binaries that a chooser selects.
func NewHost(cfg *Config, binaries *versions.Chooser) Host {
	return Host{Config: cfg, versions: binaries, dirs: &keyedLock{}}
}

// IfInstalled returns engine, or "" if that version is no longer installed. Recovery applies nothing, so after
// an upgrade it can use the root's current binary.
func (h Host) IfInstalled(ctx context.Context, engine string) string {
	if _, err := h.versions.Exact(ctx, engine); err != nil {
		return ""
	}
	return engine
}

// WithoutPool returns a host whose commands do not wait for a slot.
func (h Host) WithoutPool() Host {
	cfg := *h.Config
	cfg.Pool = nil
	h.Config = &cfg
	return h
}

// Open locks a root's directory and prepares the environment of its commands. planned is the engine of a saved
// plan, or empty. The caller must close the runner.
func (h Host) Open(ctx context.Context, t engine.Target, planned string) (*Runner, error) {
	r := &Runner{Config: h.Config, Target: t, Secrets: NewSecretSet(h.Config, t)}
	for _, secret := range t.Secrets {
		r.Secrets.Values = append(r.Secrets.Values, secrets.TextsIn(secret)...)
	}
	r.Secrets.Add(secrets.RepeatsFor(t))
	if err := h.prepare(ctx, r, planned); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

func (h Host) prepare(ctx context.Context, r *Runner, planned string) error {
	if err := r.locate(); err != nil {
		return err
	}
	unlock, err := h.dirs.lock(ctx, r.Dir)
	if err != nil {
		return fmt.Errorf("waiting for the directory of root %s: %w", r.Target.Root.Name, err)
	}
	r.unlock = unlock
	if err := cmp.Or(CheckPairs(r.Config.Env), CheckPairs(r.Target.Credentials)); err != nil {
		return engine.Tell(fmt.Errorf("preparing root %s: %w", r.Target.Root.Name, err))
	}
	if err := r.openDirs(); err != nil {
		return fmt.Errorf("preparing root %s: %w", r.Target.Root.Name, err)
	}
	if err := r.chooseBinary(ctx, h.versions, planned); err != nil {
		return err
	}
	return r.buildEnv()
}

// keyedLock is a set of mutexes, one for each key. A context can cancel the wait.
type keyedLock struct {
	mu   sync.Mutex
	held map[string]chan struct{}
}

func (l *keyedLock) lock(ctx context.Context, key string) (unlock func(), err error) {
	for {
		l.mu.Lock()
		busy, taken := l.held[key]
		if !taken {
			mine := make(chan struct{})
			if l.held == nil {
				l.held = make(map[string]chan struct{})
			}
			l.held[key] = mine
			l.mu.Unlock()
			return func() {
				l.mu.Lock()
				delete(l.held, key)
				l.mu.Unlock()
				close(mine)
			}, nil
		}
		l.mu.Unlock()
		select {
		case <-busy:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}
