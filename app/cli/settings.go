package cli

import (
	"context"
	"fmt"
	"runtime"
	"strings"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/install/setup"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// ConfigOptions are those of `chant config print`.
type ConfigOptions struct {
	Config string            `env:"CHANT_CONFIG" placeholder:"FILE" help:"Server configuration file. Environment variables override it."`
	Set    map[string]string `placeholder:"KEY=VALUE" help:"Override a setting, such as logLevel=debug. May be repeated."`
}

// PrintConfig prints the server's configuration in force, without its secrets.
func PrintConfig(ctx context.Context, h *Host, o ConfigOptions) error {
	c, err := h.Settings(ctx, h.Source(o.Config, o.Set))
	if err != nil {
		return err
	}
	if keys := c.StoredKeys(); len(keys) > 0 {
		fmt.Fprintln(h.Stdout, "# From the setup page: "+strings.Join(keys, ", "))
	}
	// Redacted already omits the secrets. The printer's own masking would also hide what follows a key such as
	// privateKey.
	_, err = fmt.Fprint(h.Stdout, c.Redacted())
	return err
}

// Settings adds the stored settings to a source, and prints the configuration's notes.
func (h *Host) Settings(ctx context.Context, src config.ServerSource) (*config.Config, error) {
	c, err := setup.Load(ctx, src)
	if err != nil {
		return nil, err
	}
	for _, text := range c.Notes() {
		fmt.Fprintln(h.Stderr, "note: "+note.Visible(text))
	}
	return c, nil
}

// Source names a server's configuration file, environment and flags.
func (h *Host) Source(path string, set map[string]string) config.ServerSource {
	if path != "" {
		path = h.process().path(path)
	}
	return config.ServerSource{Source: config.Source{Path: path, Environ: h.Environ, Set: set}}
}

// VersionOptions are those of `chant version`.
type VersionOptions struct {
	JSON bool `name:"json" help:"Print a JSON document."`
}

type versions struct {
	Chant     string           `json:"chant"`
	Go        string           `json:"go"`
	Platform  string           `json:"platform"`
	Contracts map[string]int   `json:"contracts"`
	Workspace workspaceVersion `json:"workspace"`
}

type workspaceVersion struct {
	Reader string `json:"reader"` // newest minReader a declaration may ask for
}

// PrintVersion prints the version, and for machines what formats it speaks.
func PrintVersion(h *Host, o VersionOptions) error {
	if !o.JSON {
		h.out().sayf("chant %s", h.Version)
		return nil
	}
	return h.out().json(versions{
		Chant: h.Version, Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH,
		Contracts: map[string]int{"change-set": changeset.Contract, "pr-report": report.Contract, "ci-last-green": 1},
		Workspace: workspaceVersion{Reader: project.Reader},
	})
}
