// Package repairing freezes environments, replaces resources and releases state locks. Callers check who asks.
package repairing

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/deployable"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Env is an environment as the tip of its branch declares it.
type Env struct {
	project.Env

	// Projects are the workspace members; the root project is "".
	Projects []string

	st     *stage.Stage
	client *repository.Client
	bound  repository.Bound
	tip    string
}

// Find returns an environment that the default branch declares, or else that branch does. Any writer
// can declare what they like on a branch of their own.
func Find(ctx context.Context, st *stage.Stage, client *repository.Client, branch, name string) (Env, error) {
	e := Env{st: st, client: client}
	var names []string
	for _, from := range slices.Compact([]string{cmp.Or(client.DefaultBranch, branch), branch}) {
		if err := e.read(ctx, from); from != branch && errors.Is(err, project.ErrNoDeclaration) {
			continue
		} else if err != nil {
			return e, err
		}
		for _, env := range e.bound.Envs(st.DefaultEnv) {
			if names = append(names, env.Name); env.Name == name {
				return e, e.bind(ctx, cmp.Or(env.Branch, from), name)
			}
		}
	}
	return e, repository.Refusef("there is no environment %q; use one of: %s", name, listed(names))
}

// HowToApply is the advice that makes the server apply in the environment.
func (e *Env) HowToApply() string { return deployable.ApplyOnMerge(e.bound.Declaration, e.Env).Add() }

func (e *Env) read(ctx context.Context, branch string) (err error) {
	e.tip, err = e.client.TipOf(ctx, branch)
	if errors.Is(err, repository.ErrGone) {
		return repository.Refusef("the branch %s does not exist", branch)
	} else if err == nil {
		e.bound, err = e.client.BoundAt(ctx, e.tip)
	}
	return err
}

func (e *Env) bind(ctx context.Context, branch, name string) error {
	if err := e.read(ctx, branch); err != nil {
		return err
	}
	for _, env := range e.bound.EnvsOf(branch, e.st.DefaultEnv) {
		if env.Name == name {
			e.Env, e.Projects = env, repository.ProjectsOf(e.bound)
			return nil
		}
	}
	return repository.Refusef("the branch %s does not declare its environment %s; merge the declaration into it", branch, name)
}

// sessionAt opens a project as a commit declares it. env is used if that commit lacks the environment.
func sessionAt(ctx context.Context, st *stage.Stage, client *repository.Client, env project.Env, commit, projectName, dir string) (*planning.Session, error) {
	d, err := client.Declaration(ctx, commit)
	if err != nil {
		return nil, err
	}
	in := planning.PlanInput{Client: client, Env: env, Envs: d.Envs(env.Name), Base: commit, Head: commit, RunDir: dir}
	if i := slices.IndexFunc(in.Envs, func(e project.Env) bool { return e.Name == env.Name }); i >= 0 {
		in.Env = in.Envs[i]
	}
	return planning.SessionAt(ctx, st, commit, projectName, "tree-"+projectName, in)
}

// identities returns the roots and other steps that a project has at a commit.
func (e Env) identities(ctx context.Context, commit, projectName string) ([]rootstate.Identity, error) {
	if e.st.Dir != "" {
		if err := repository.MakeDir(e.st.Dir); err != nil {
			return nil, err
		}
	}
	dir, err := os.MkdirTemp(e.st.Dir, "plan-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = git.RemoveWorktree(dir) }()
	session, err := sessionAt(ctx, e.st, e.client, e.Env, commit, projectName, dir)
	if err != nil {
		return nil, err
	}
	return session.Scope.Identities(), nil
}

func namesOf(roots []rootstate.Identity) (names []string) {
	for _, root := range roots {
		names = append(names, root.Name)
	}
	return names
}

func (e Env) checkRoots(roots []string, rootsByProject map[string][]string) error {
	valid := slices.Concat(slices.Collect(maps.Values(rootsByProject))...)
	for _, root := range roots {
		if !slices.Contains(valid, root) {
			return repository.Refusef("%s has no root %q; use one of: %s", e.Name, root, listed(valid))
		}
	}
	return nil
}

func listed(names []string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ", ")
}
