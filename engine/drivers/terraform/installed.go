package terraform

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/terraform/internal/versions"
	"github.com/chant-bot/chant/engine/project"
)

// Installed finds the versions that roots would run with. It downloads and writes nothing.
type Installed struct{ versions *versions.Chooser }

// ErrNotInstalled means that a download could provide the version that a root requires.
var ErrNotInstalled = versions.ErrNotInstalled

// NewInstalled uses the binaries of cfg, including earlier downloads.
func NewInstalled(cfg Config) Installed {
	dirs := slices.Clone(cfg.BinaryDirs)
	if _, err := os.Stat(cfg.DownloadDir); err == nil {
		dirs = append(dirs, cfg.DownloadDir)
	}
	return Installed{versions.New(versions.Config{Default: cfg.Binary, Dirs: dirs})}
}

// Engine returns the name and version for a root, such as "tofu 1.9.0". top is the checkout,
// and projectDir is relative to it.
func (i Installed) Engine(ctx context.Context, root project.Root, top, projectDir string) (string, error) {
	b, err := i.versions.Choose(ctx, versions.Request{Root: root, Dir: filepath.Join(top, projectDir, root.Dir), Top: top})
	return b.Engine(), err
}
