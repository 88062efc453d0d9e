// Package versions chooses the terraform or tofu binary for a root.
package versions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/go-version"

	"github.com/chant-bot/chant/engine"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
)

const (
	terraform = "terraform"
	tofu      = "tofu"
	choudoufu = "choudoufu"
)

// Config holds the operator's settings.
type Config struct {
	// Default is the configured binary: a name on PATH or a path.
	Default string
	// Dirs hold further installed versions.
	Dirs []string
	// DownloadDir stores downloads; empty forbids them. Planned code must not
	// be able to write to it.
	DownloadDir string
	// Mirror replaces the vendors' download sites. Signatures are still checked
	// against the vendors' keys.
	Mirror string
}

// Request names a root in a checkout.
type Request struct {
	Root project.Root
	// Dir is the root's directory and Top the checkout's, both absolute.
	Dir, Top string
}

// Binary is an installed program.
type Binary struct {
	Path    string // with symbolic links resolved
	Planner string // terraform or tofu
	Version string
	// Named reports that the root or a version file chose the planner, and not the default.
	Named bool
}

// Engine returns the name and version, such as "terraform 1.9.8".
func (b Binary) Engine() string { return b.Planner + " " + b.Version }

// Chooser chooses binaries. It is safe for concurrent use.
type Chooser struct {
	cfg         Config
	publicKey   string // replaces the vendors' keys in tests
	downloading chan struct{}

	mu       sync.Mutex
	reported map[string]*version.Version // by path
}

// New returns a Chooser. It runs nothing.
func New(cfg Config) *Chooser {
	cfg.Mirror = strings.TrimRight(cfg.Mirror, "/")
	return &Chooser{cfg: cfg, downloading: make(chan struct{}, 1), reported: map[string]*version.Version{}}
}

// Choose returns the binary that a root asks for. The same files give the same
// binary until the operator installs or removes one.
func (c *Chooser) Choose(ctx context.Context, req Request) (Binary, error) {
	want, err := readRequirement(req, plans.PlannerOf(c.cfg.Default))
	var b Binary
	if err == nil {
		b, err = c.satisfy(ctx, want)
	}
	if err != nil {
		return Binary{}, engine.Tell(fmt.Errorf("root %s: %w", req.Root.Name, err))
	}
	b.Named = want.fromFile || req.Root.Binary != ""
	return b, nil
}

// Exact returns the binary with a given Engine, to apply a saved plan with.
func (c *Chooser) Exact(ctx context.Context, name string) (Binary, error) {
	planner, number, _ := strings.Cut(name, " ")
	v, err := version.NewSemver(number)
	if err != nil || planner != terraform && planner != tofu && planner != choudoufu {
		return Binary{}, fmt.Errorf("%q is not a version of terraform or tofu", name)
	}
	b, err := c.satisfy(ctx, requirement{planner: planner, exact: v, origins: []string{number}})
	if err != nil {
		return Binary{}, engine.Tell(err)
	}
	return b, nil
}

func (c *Chooser) satisfy(ctx context.Context, want requirement) (Binary, error) {
	available, defaultErr := c.defaultBinary(ctx, want.planner)
	if defaultErr != nil && !errors.Is(defaultErr, errNotInstalled) {
		return Binary{}, defaultErr
	}
	installed, err := c.installed(want.planner)
	if err != nil {
		return Binary{}, err
	}
	available = append(available, installed...)
	if want.newest {
		slices.SortStableFunc(available, newestFirst)
	}
	available = append(available, c.downloaded(want.planner)...)
	if i := slices.IndexFunc(available, want.accepts); i >= 0 {
		return c.confirm(ctx, want.planner, available[i])
	}
	if want.planner == choudoufu {
		return Binary{}, fmt.Errorf("%s is required; put it on PATH, since chant cannot download it", want)
	}
	if c.cfg.DownloadDir == "" {
		return Binary{}, errors.Join(defaultErr, unavailable(want, available))
	}
	found, err := c.download(ctx, want)
	if err != nil {
		return Binary{}, fmt.Errorf("downloading %s: %s; check the version and terraformMirror (--terraform-mirror), or %s",
			want, redact(err.Error()), installAdvice)
	}
	return c.confirm(ctx, want.planner, found)
}

const installAdvice = "install it in a directory listed in terraformDirs (--terraform-dir)"

func unavailable(want requirement, available []candidate) error {
	slices.SortFunc(available, newestFirst)
	var numbers []string
	for _, c := range available {
		numbers = append(numbers, c.version.String())
	}
	if numbers == nil {
		numbers = []string{"none"}
	}
	return fmt.Errorf("%s is required, but %w (available: %s); %s, or set terraformDownload (--terraform-download)",
		want, ErrNotInstalled, strings.Join(slices.Compact(numbers), ", "), installAdvice)
}

// ErrNotInstalled means that no installed version meets a root's requirement.
var ErrNotInstalled = errors.New("not installed")
