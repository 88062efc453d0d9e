// Package terraform plans, applies and reads Terraform roots with the terraform and tofu programs. Every command
// runs in a sandbox, and an apply runs under a supervisor that outlives chant. The package decides nothing about
// approvals.
//
// It implements the engine's interfaces with its internal packages. Read them in this order:
//
//   - sandbox runs one command.
//   - installer, backends, planner, statelock, hooks, policy and terragrunt each do one job with it.
//   - workdir combines those to plan or apply one root, and group to plan or apply several.
//
// Under bubblewrap, roots share one read-only checkout, and each gets copies of the directories that it
// may write (see [Driver.Own]). Full copies are slow in a large repository, an overlay needs privileges that
// containers often lack, and hard links would show one root's writes to the others.
package terraform

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	osexec "os/exec"
	"path/filepath"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/installer"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/providers"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/proxy"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/versions"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/workdir"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

// Config configures a driver. One driver serves one repository and environment (Scope). Drivers may share
// StateDir, CacheDir and Pool.
type Config struct {
	// Binary is terraform or tofu, as a name on PATH or a path. Its base name says which of the two it is.
	Binary string
	// ProjectBinary is the project's "binary" setting. If it is tofu, OpenTofu may take over a state that Terraform
	// wrote.
	ProjectBinary string
	// BinaryDirs hold other versions that the operator installed, for roots that need them.
	BinaryDirs []string
	// DownloadDir stores downloaded versions; empty forbids downloads. DownloadMirror
	// is a URL that replaces the official release site.
	DownloadDir, DownloadMirror string
	// Private are the server's own files and directories besides StateDir. Credentials
	// that name a path in them are refused.
	Private []string
	// StateDir is a private directory for locks, journals and unpushed states.
	StateDir string
	// Scope names the repository and environment, such as "github:github.com/42 prod". A root of a scope has one
	// apply at a time on this machine, even across restarts. If it is empty, that is not enforced.
	Scope string
	// CacheDir stores downloaded providers, and may be empty. Sandboxed code can only read it. Do not share it
	// between pull requests and applies: later inits use the packages that one checkout's lock file selected.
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
	// Pool limits how many commands run at once. If it is nil, there is no limit.
	Pool   *exec.Pool
	Limits exec.Limits
	// Env has KEY=VALUE pairs for every command, such as HTTPS_PROXY. They are not secret.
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

// Driver implements engine.Planner, engine.Applier and engine.OutputReader. It is safe for concurrent use:
// targets in the same directory wait for each other. Two drivers must not share a worktree.
type Driver struct {
	opener *workdir.Opener
}

var (
	_ engine.Planner      = (*Driver)(nil)
	_ engine.Applier      = (*Driver)(nil)
	_ engine.OutputReader = (*Driver)(nil)
	_ engine.StateChecker = (*Driver)(nil)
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
	return &Driver{opener: &workdir.Opener{Host: sandbox.NewHost(cfg.sandbox(), binaries), Providers: cfg.installer(), Planner: planner}}, nil
}

func (c Config) sandbox() *sandbox.Config {
	return &sandbox.Config{
		Wall: c.Wall, Pool: c.Pool, Limits: c.Limits,
		Scope: c.Scope, ProjectBinary: c.ProjectBinary,
		StateDir: c.StateDir, TempDir: c.TempDir, CacheDir: c.CacheDir, Mirror: c.Mirror,
		Private: c.Private, ReadOnly: c.ReadOnly, Writable: c.Writable,
		Env: c.Env, Path: c.Path, PolicyNetwork: c.PolicyNetwork,
		LockTimeout: c.LockTimeout, ApplyGrace: c.ApplyGrace,
	}
}

func (c Config) installer() installer.Config {
	return installer.Config{
		Cache:      providers.Cache{Dir: c.CacheDir, Mirror: c.Mirror, Top: c.AllCaches},
		PeerCaches: c.PeerCaches, CacheLimit: c.CacheLimit,
		NoSchemaCache: c.NoSchemaCache, SmallSchema: installer.DefaultSmallSchema,
	}
}

// Find resolves a program's name or path, and reports whether it is terraform or tofu. An error for a missing
// program is an *engine.Told.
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
	// The sandbox shows only the file itself, not the links to it.
	if binary, err = filepath.EvalSymlinks(binary); err != nil {
		return "", "", fmt.Errorf("finding %s: %w", name, err)
	}
	return binary, planner, nil
}

// ProxyMain serves a provider's cached schema if this process was started for that, and then exits.
// The driver starts its own program as that proxy, so main and TestMain must call this first.
func ProxyMain(args []string) { proxy.Main(args) }

// WithPrograms gives another sandboxed command the programs that Terraform has. It returns the command's
// environment, and the files to show.
func (c Config) WithPrograms(env []string) (_, readable []string) {
	return c.sandbox().WithPrograms(env)
}
