// Package terraform plans, applies and reads Terraform roots with the
// terraform and tofu programs. Every run of them goes through a wall, a built
// environment and a pool; an apply runs under a supervisor. The package may
// start no process but through drivers/exec, and decides nothing about
// approvals.
//
// Under bubblewrap, roots share one read-only checkout, and each gets copies of the directories that it
// may write (own.go). Full copies are slow in a large repository, an overlay needs privileges that
// containers often lack, and hard links would show one root's writes to the others.
package terraform

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/providers"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/versions"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// Config is what a driver is made of. One driver serves one repository and
// environment (Scope); drivers may share StateDir, CacheDir and Pool.
type Config struct {
	// Binary is terraform or tofu: a name on PATH or a path. Its base name
	// tells which of the two it is.
	Binary string
	// ProjectBinary is the project's setting. Only tofu there lets OpenTofu take over a state of Terraform.
	ProjectBinary string
	// BinaryDirs hold other versions that the operator installed, for roots that need them.
	BinaryDirs []string
	// DownloadDir stores downloaded versions; empty forbids downloads. DownloadMirror
	// is a URL that replaces the official release site.
	DownloadDir, DownloadMirror string
	// Private are the server's own files and directories besides StateDir. Credentials
	// that name a path in them are refused.
	Private []string
	// StateDir is a directory of the server's own, for locks.
	StateDir string
	// Scope names the repository and environment, "github:github.com/42 prod".
	// Per scope and member one apply runs at a time on this machine, orphans
	// counted. Empty leaves that out.
	Scope string
	// CacheDir keeps providers that inits downloaded; empty for none. Walled
	// code only reads it. It is not to be shared between code of different
	// trust, such as pull requests and applies: what one init was given by its
	// checkout's lock file and sources, later ones use.
	CacheDir string
	// PeerCaches is the parent directory of the repository's other caches, or empty. A
	// package is copied from them only if it matches a checksum in the committed lock file.
	PeerCaches string
	// AllCaches is the directory, one or two levels above CacheDir, whose caches together are limited
	// to CacheLimit bytes. Without either, nothing is removed.
	AllCaches  string
	CacheLimit int64
	// Mirror is a filesystem mirror, then the only source of providers.
	Mirror string
	// NoSchemaCache starts every provider directly. Otherwise large schemas are stored in
	// CacheDir, and this program is started again as a proxy that serves them.
	NoSchemaCache bool
	// PolicyNetwork lets policy checks use the network.
	PolicyNetwork bool
	// TempDir holds each run's scratch directory; empty is the system's. Keep
	// it short: providers make sockets in it, whose paths end at 108 bytes.
	TempDir string
	Wall    exec.Wall
	Pool    *exec.Pool // nil bounds nothing
	Limits  exec.Limits
	// Env are KEY=VALUE pairs for every run that are no secrets, such as
	// HTTPS_PROXY.
	Env []string
	// Path is the operator's PATH. Planned code can read and run the programs on it.
	Path string
	// ReadOnly and Writable are directories outside the checkout that this
	// scope's roots may use; Writable is where local backends keep state. Only
	// applies can write there.
	ReadOnly, Writable []string
	// LockTimeout is how long a run waits for the state's lock; 0 is a minute.
	LockTimeout time.Duration
	// ApplyGrace is the time an interrupted apply gets to save its state
	// before it is killed; 0 is 15 minutes.
	ApplyGrace time.Duration
}

// Driver implements engine.Planner, engine.Applier and engine.OutputReader. It
// is safe for concurrent use; its targets in one directory wait for each other.
// Two drivers need two worktrees.
type Driver struct {
	opener *opener
}

var (
	_ engine.Planner      = (*Driver)(nil)
	_ engine.Applier      = (*Driver)(nil)
	_ engine.OutputReader = (*Driver)(nil)
)

// New checks the configuration and finds the binary. It runs nothing.
func New(cfg Config) (*Driver, error) {
	if cfg.Wall == nil {
		return nil, errors.New("creating a terraform driver: no sandbox is configured")
	}
	if cfg.LockTimeout == 0 {
		cfg.LockTimeout = time.Minute
	}
	if cfg.ApplyGrace == 0 {
		cfg.ApplyGrace = 15 * time.Minute
	}
	_, planner, err := Find(cfg.Binary)
	if err != nil {
		return nil, err
	}
	for dir, mode := range map[string]os.FileMode{cfg.StateDir: 0o700, cfg.CacheDir: 0o755} {
		if dir == "" {
			continue
		}
		if err := os.MkdirAll(dir, mode); err != nil {
			return nil, fmt.Errorf("making a terraform driver: %w", err)
		}
	}
	binaries := versions.New(versions.Config{Default: cfg.Binary, Dirs: cfg.BinaryDirs, DownloadDir: cfg.DownloadDir, Mirror: cfg.DownloadMirror})
	return &Driver{opener: &opener{host: newHost(cfg.sandbox(), binaries), providers: cfg.installer(), planner: planner}}, nil
}

func (c Config) sandbox() *sandboxConfig {
	return &sandboxConfig{
		Wall: c.Wall, Pool: c.Pool, Limits: c.Limits,
		Scope: c.Scope, ProjectBinary: c.ProjectBinary,
		StateDir: c.StateDir, TempDir: c.TempDir, CacheDir: c.CacheDir, Mirror: c.Mirror,
		Private: c.Private, ReadOnly: c.ReadOnly, Writable: c.Writable,
		Env: c.Env, Path: c.Path, PolicyNetwork: c.PolicyNetwork,
		LockTimeout: c.LockTimeout, ApplyGrace: c.ApplyGrace,
	}
}

func (c Config) installer() installerConfig {
	return installerConfig{
		cache:      providers.Cache{Dir: c.CacheDir, Mirror: c.Mirror, Top: c.AllCaches},
		peerCaches: c.PeerCaches, cacheLimit: c.CacheLimit,
		noSchemaCache: c.NoSchemaCache, smallSchema: defaultSmallSchema,
	}
}

// Find finds a program by its name on PATH or its path, and tells whether it is
// terraform or tofu. That there is none, or another, is an *engine.Told.
func Find(name string) (binary, planner string, err error) {
	found, err := osexec.LookPath(name)
	if err == nil {
		binary, err = filepath.Abs(found)
	}
	switch {
	case errors.Is(err, osexec.ErrNotFound):
		return "", "", engine.Tell(fmt.Errorf("%s is not on PATH", name))
	case errors.Is(err, fs.ErrNotExist):
		return "", "", engine.Tell(fmt.Errorf("%s does not exist", name))
	case err != nil:
		return "", "", engine.Tell(fmt.Errorf("%s cannot be run: %w", name, err))
	}
	planner = plans.PlannerOf(binary)
	// Behind the wall only the file itself is visible, not the links to it.
	if binary, err = filepath.EvalSymlinks(binary); err != nil {
		return "", "", fmt.Errorf("finding %s: %w", name, err)
	}
	return binary, planner, nil
}

// keyedLock is a mutex per key, waited for together with a context.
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

// refusedKeys would change what the tool does behind our back; names ending in
// "*" are prefixes.
var refusedKeys = [...]string{
	"TF_CLI_ARGS*", "TF_REATTACH_PROVIDERS", "TF_CLI_CONFIG_FILE", "TERRAFORM_CONFIG", "TF_DATA_DIR", "TF_WORKSPACE",
	"TF_PLUGIN_CACHE*", "TF_INPUT", "TF_IN_AUTOMATION", "TF_LOG*", "TF_TEMP_LOG_PATH", "TF_FORK", "PATH", "HOME", "TMPDIR", "LD_*",
}

// checkPairs refuses environment pairs that are malformed or set by us alone.
// It names keys only: values may be secrets.
func checkPairs(pairs []string) error {
	for _, pair := range pairs {
		key, _, ok := strings.Cut(pair, "=")
		if !ok || key == "" {
			return errors.New("an environment entry is not KEY=VALUE")
		}
		for _, refused := range refusedKeys {
			prefix, wild := strings.CutSuffix(refused, "*")
			if key == refused || wild && strings.HasPrefix(key, prefix) {
				return fmt.Errorf("%s can't be set for terraform runs; remove it from the configured credentials and environment", key)
			}
		}
	}
	return nil
}
