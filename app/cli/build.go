package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/app/internal/install/pipeline"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
)

// BuildOptions are those of `chant build`.
type BuildOptions struct {
	pipeline.Options

	Dir string `arg:"" optional:"" help:"Directory of the project. Default: the working directory."`
}

// Build writes a project's CI pipeline.
func Build(h *Host, o BuildOptions) error {
	err := h.build(o)
	if _, ok := errors.AsType[pipeline.UsageError](err); ok {
		return &ExitError{Code: Misused, Err: err}
	}
	return err
}

func (h *Host) build(o BuildOptions) error {
	if err := o.Check(); err != nil {
		return err
	}
	w, err := loadWorkspace(h.process().path(o.Dir))
	if err != nil {
		return err
	}
	result, err := w.generate(h.Dir, o)
	if err != nil {
		return err
	}
	for _, f := range result.Files {
		old, err := readRepositoryFile(below(w.dir, f.Path))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		if err := f.CanReplace(pipeline.Text(old)); err != nil {
			return err
		}
	}
	for _, f := range result.Files {
		if err := writeSource(below(w.dir, f.Path), f.Text); err != nil {
			return err
		}
		h.out().sayf("wrote %s", f.Path)
	}
	for _, warning := range result.Warnings {
		h.out().warnf("%s", warning)
	}
	_, err = fmt.Fprintf(h.Stdout, "%s\n\n%s", result.Summary, result.Setup)
	return err
}

func writeSource(name, text string) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil { //nolint:gosec // a source directory
		return err
	}
	return os.WriteFile(name, []byte(text), 0o644) //nolint:gosec // a source file
}

// workingTree is a workspace with its uncommitted changes.
type workingTree struct {
	*project.Workspace

	dir string
}

func loadWorkspace(from string) (workingTree, error) {
	if _, err := os.Stat(from); err != nil {
		return workingTree{}, err
	}
	dir, err := declare.Find(from)
	if err != nil {
		return workingTree{}, err
	}
	w, err := tfscan.Load(dir, declare.Options{})
	return workingTree{w, dir}, err
}

// generate returns what `chant build` writes when it runs in cwd.
func (w workingTree) generate(cwd string, o BuildOptions) (*pipeline.Result, error) {
	if top, err := topOf(w.dir); err == nil && top != w.dir {
		return nil, fmt.Errorf("jobs read %s at the top of the repository; move it there, and declare this directory as a member", w.Declaration.File)
	}
	p, err := w.projectAt(below(cwd, o.Dir))
	if err != nil {
		return nil, err
	}
	if o.Output != "" {
		o.Output, err = filepath.Rel(below(w.dir, p.Dir), below(cwd, o.Output))
		if err != nil {
			return nil, err
		}
	}
	return pipeline.Generate(pipeline.Input{
		Options: o.Options, Repository: os.DirFS(w.dir), Workspace: w.Workspace, Project: p,
		CountWaves: func(env project.Env) (int, error) { return scoping.CountWaves(w.dir, p, env) },
	})
}

func (w workingTree) projectAt(dir string) (project.Project, error) {
	rel, err := filepath.Rel(w.dir, dir)
	if err != nil {
		return project.Project{}, err
	}
	proj, _ := w.Declaration.ProjectOf(filepath.ToSlash(rel))
	var dirs []string
	for _, p := range w.Projects {
		if p.ProjectName == proj.Name {
			return p, nil
		}
		dirs = append(dirs, p.Dir)
	}
	return project.Project{}, Misuse("this directory is not a project; run chant build in one of: %s", strings.Join(dirs, ", "))
}
