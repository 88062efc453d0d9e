package repository

import (
	"context"
	"path"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

// Projects returns the names of a commit's workspace projects, without a checkout. That of the top directory is "".
func (s *Client) Projects(ctx context.Context, commit string, d *project.Declaration) ([]string, error) {
	projects, err := declare.Projects(d, func(dir string) ([]declare.Entry, error) {
		found, err := s.Clone.ListTree(ctx, commit, dir)
		entries := make([]declare.Entry, len(found))
		for i, e := range found {
			entries[i] = declare.Entry{Name: path.Base(e.Path), Dir: e.Type == "tree"}
		}
		return entries, err
	})
	names := make([]string, len(projects))
	for i, p := range projects {
		names[i] = p.Name
	}
	return names, err
}

// Bound is a trusted declaration, together with the workspace projects of its commit.
type Bound struct {
	*project.Declaration

	projectNames []string
}

// NewBound returns a declaration with the given projects.
func NewBound(d *project.Declaration, projectNames []string) Bound {
	return Bound{Declaration: d, projectNames: projectNames}
}

// ProjectsOf returns the names of the workspace projects. That of the top directory is "".
func ProjectsOf(b Bound) []string { return b.projectNames }

// Undeclared returns the Bound of a repository without a declaration, whose only project is its top directory.
func Undeclared() Bound {
	return Bound{Declaration: &project.Declaration{}, projectNames: []string{""}}
}

// BoundAt reads a commit's declaration. An invalid one is an error.
func (s *Client) BoundAt(ctx context.Context, commit string) (Bound, error) {
	d, err := s.Declaration(ctx, commit)
	if err != nil {
		return Bound{}, err
	}
	projects, err := s.Projects(ctx, commit, d)
	return Bound{Declaration: d, projectNames: projects}, err
}

// Bound is like BoundAt, but returns Undeclared for an invalid declaration.
func (s *Client) Bound(ctx context.Context, tip string) (Bound, error) {
	b, err := s.BoundAt(ctx, tip)
	if err != nil && ForUser(err) != nil {
		return Undeclared(), nil //nolint:nilerr // invalid content counts as missing
	}
	return b, err
}

// BoundNow returns a branch's current declaration and tip, or ErrGone.
func (s *Client) BoundNow(ctx context.Context, branch string) (b Bound, tip string, err error) {
	if tip, err = s.TipOf(ctx, branch); err == nil {
		b, err = s.Bound(ctx, tip)
	}
	return b, tip, err
}

// BoundFor returns the base branch's declaration, or the head's if the base has no valid one.
func (s *Client) BoundFor(ctx context.Context, baseTip string, change engine.Change) (Bound, error) {
	b, err := s.BoundAt(ctx, baseTip)
	if err == nil || ForUser(err) == nil {
		return b, err
	}
	if err := s.FetchHead(ctx, change.Number, change.Head); err != nil {
		return Bound{}, err
	}
	return s.Bound(ctx, change.Head)
}

// StatusPlace is an environment and project that commit statuses are posted for.
type StatusPlace struct {
	Env     project.Env
	Project string
	// WithEnv reports that several environments share the branch.
	WithEnv bool
}

// Places returns every combination of a branch's environments and projects.
func (b Bound) Places(branch, defaultEnv string) []StatusPlace {
	envs := b.EnvsOf(branch, defaultEnv)
	var out []StatusPlace
	for _, env := range envs {
		for _, projectName := range b.projectNames {
			out = append(out, StatusPlace{Env: env, Project: projectName, WithEnv: project.SharedBranch(envs)})
		}
	}
	return out
}

// Context returns the name of a stage's commit status.
func (p StatusPlace) Context(stage string) string {
	return project.Context(stage, p.Project, p.Env.Name, p.WithEnv)
}
