package versions

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	osexec "os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/hashicorp/go-version"

	"github.com/chant-bot/chant/engine/drivers/exec"
	plans "github.com/chant-bot/chant/engine/plans/terraform"
)

type candidate struct {
	path      string
	version   *version.Version
	modified  time.Time
	isDefault bool
}

func newestFirst(a, b candidate) int { return b.version.Compare(a.version) }

var errNotInstalled = errors.New("is not on PATH")

// defaultBinary returns the configured binary or, for the other planner, the one on PATH.
func (c *Chooser) defaultBinary(ctx context.Context, planner string) ([]candidate, error) {
	name := c.cfg.Default
	if name == "" || plans.PlannerOf(name) != planner {
		name = planner
	}
	path, err := osexec.LookPath(name)
	if errors.Is(err, osexec.ErrNotFound) {
		return nil, fmt.Errorf("%s %w", name, errNotInstalled)
	}
	if err != nil {
		return nil, fmt.Errorf("%s cannot be run: %w", name, err)
	}
	found, err := c.inspect(ctx, path)
	if err != nil {
		return nil, err
	}
	found.isDefault = true
	return []candidate{found}, nil
}

// installed lists the operator's versions, newest first.
func (c *Chooser) installed(planner string) ([]candidate, error) {
	var all []candidate
	for _, dir := range c.cfg.Dirs {
		if _, err := os.ReadDir(dir); err != nil {
			return nil, fmt.Errorf("terraformDirs (--terraform-dir): %w", err)
		}
		all = append(all, scan(dir, planner)...)
	}
	slices.SortStableFunc(all, newestFirst)
	return all, nil
}

// downloaded lists downloads in the order they were made, so that a download for
// one root never changes the choice for another between its plan and its apply.
func (c *Chooser) downloaded(planner string) []candidate {
	if c.cfg.DownloadDir == "" {
		return nil
	}
	all := scan(filepath.Join(c.cfg.DownloadDir, planner), planner)
	slices.SortStableFunc(all, func(a, b candidate) int { return a.modified.Compare(b.modified) })
	return all
}

var versionInPath = regexp.MustCompile(`(?:^|/)(?:terraform|tofu|opentofu)?[-_]?v?(\d+\.\d+\.\d+(?:-(?:alpha|beta|rc)[0-9.]*)?)(?:/|$)`)

// scan finds binaries that have their version in their path. The patterns cover
// the layouts of Atlantis, tfswitch, tfenv, tofuenv, tenv, asdf and mise.
func scan(dir, planner string) []candidate {
	var found []candidate
	for _, pattern := range []string{planner + "*", "*/" + planner, "*/*/" + planner, "*/*/bin/" + planner} {
		names, _ := fs.Glob(os.DirFS(dir), pattern) // the patterns are valid
		for _, name := range names {
			path := filepath.Join(dir, name)
			match := versionInPath.FindStringSubmatch(name)
			info, err := os.Stat(path)
			if match == nil || err != nil || !info.Mode().IsRegular() {
				continue
			}
			if v, err := version.NewSemver(match[1]); err == nil {
				found = append(found, candidate{path: path, version: v, modified: info.ModTime()})
			}
		}
	}
	return found
}

// confirm checks that a binary is the version that its path claims.
func (c *Chooser) confirm(ctx context.Context, planner string, claimed candidate) (Binary, error) {
	actual, err := c.inspect(ctx, claimed.path)
	if err != nil {
		return Binary{}, err
	}
	if !actual.version.Equal(claimed.version) {
		return Binary{}, fmt.Errorf("%s is version %s, not %s; rename or replace it", claimed.path, actual.version, claimed.version)
	}
	return Binary{Path: actual.path, Planner: planner, Version: actual.version.Original()}, nil
}

// inspect asks a binary for its version, once. It resolves links, which the
// sandbox does not show.
func (c *Chooser) inspect(ctx context.Context, name string) (candidate, error) {
	path, err := filepath.Abs(name)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil && c.reported[path] == nil {
		c.reported[path], err = askVersion(ctx, path)
	}
	if err != nil {
		return candidate{}, fmt.Errorf("reading the version of %s: %w", name, err)
	}
	return candidate{path: path, version: c.reported[path]}, nil
}

func askVersion(ctx context.Context, path string) (*version.Version, error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	tmp := os.TempDir()
	res, err := exec.Run(ctx, exec.Cmd{
		Args: []string{path, "version", "-json"}, Dir: tmp, MaxOutput: 1 << 20,
		Env: exec.BaseEnv(tmp, tmp, "CHECKPOINT_DISABLE=1", "TF_CLI_CONFIG_FILE="+os.DevNull),
	})
	if err == nil {
		err = res.Err(filepath.Base(path) + " version")
	}
	if err != nil {
		return nil, err
	}
	var answer struct {
		Version string `json:"terraform_version"`
	}
	if json.Unmarshal(res.Stdout, &answer) != nil || answer.Version == "" {
		return nil, fmt.Errorf("no terraform_version in %.200q", res.Stdout)
	}
	return version.NewVersion(answer.Version)
}
