package workspacecheck

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/deployable"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
)

func (s Search) readProjects(files []string) ([]deployable.Project, error) {
	tree := repository.TreeOf(s.Checkout)
	used := map[string]bool{}
	var projects []deployable.Project
	for _, p := range s.Checkout.Workspace.Projects {
		read := deployable.Project{Project: p, Code: map[string]deployable.Code{}, InOps: s.rootsInOps(p), BadSteps: s.badSteps(p)}
		for name, root := range p.Roots {
			outline, err := tree.Outline(tfscan.Request{ProjectDir: p.Dir, Root: root})
			if err != nil {
				return nil, fmt.Errorf("reading root %s: %w", name, err)
			}
			read.Code[name] = codeOf(tree, outline)
			used[path.Join(p.Dir, root.Dir)] = true
			for _, dir := range outline.Uses {
				used[dir] = true
			}
		}
		projects = append(projects, read)
	}
	return projects, s.addUndeclared(projects, files, used)
}

func codeOf(tree *tfscan.Tree, o *tfscan.Outline) deployable.Code {
	code := deployable.Code{
		Inputs: o.Inputs.Files(), OutsideLinks: o.Inputs.OutsideLinks(), OverLimit: o.OverLimit, SyntaxError: cmp.Or(o.Problem, o.VarProblem),
		MissingModules: o.Needs.Modules, BackendLacks: o.BackendLacks, StateInCheckout: o.State.InCheckout(), Terragrunt: o.Unit != nil,
	}
	if o.Unit != nil {
		code.UnitProblem = o.Unit.Problem
		if o.Unit.OnlyAlone {
			code.UnitProblem = cmp.Or(code.UnitProblem, deployable.ExcludedFromRunAll)
		}
	}
	for _, file := range code.Inputs {
		if code.SyntaxError == "" && tfscan.IsConfig(file) && slices.Contains(o.Modules, path.Dir(file)) {
			code.SyntaxError = tree.SyntaxError(file)
		}
	}
	return code
}

// addUndeclared gives each project its directories that have a state and that no root uses.
func (s Search) addUndeclared(projects []deployable.Project, files []string, used map[string]bool) error {
	open := func(dir string) bool {
		owner := s.projectOf(dir)
		inOther := slices.ContainsFunc(s.Checkout.Workspace.Others, func(other string) bool { return within(other, dir) })
		return !used[dir] && owner >= 0 && !inOther && !projects[owner].Excludes(dir)
	}
	for _, file := range files {
		isCode := tfscan.IsConfig(file) || path.Base(file) == "terragrunt.hcl"
		if path.Base(file) != tfscan.StackFile && (!isCode || !open(path.Dir(file))) {
			continue
		}
		dirs, err := repository.TreeOf(s.Checkout).Deployable(file)
		if err != nil {
			return err
		}
		for _, dir := range dirs {
			if open(dir) {
				owner := &projects[s.projectOf(dir)]
				owner.Undeclared = append(owner.Undeclared, dir)
			}
		}
		used[path.Dir(file)] = true // scan each directory only once
	}
	return nil
}

// rootsInOps returns the roots that a project's Ops name. It skips invalid Ops, which the caller reports as errors.
func (s Search) rootsInOps(p project.Project) map[string]bool {
	roots := map[string]bool{}
	files, _ := declare.OpFiles(s.Checkout.Dir, s.Checkout.Workspace, p)
	for _, file := range files {
		if op, err := declare.LoadOp(s.Checkout.Dir, file); err == nil {
			for _, step := range op.Steps {
				roots[step.Member] = true
			}
		}
	}
	return roots
}

func (s Search) badSteps(p project.Project) map[string]string {
	bad := map[string]string{}
	for _, declared := range p.Components {
		c, err := declared.WithArtifacts()
		if err != nil {
			bad[declared.Name] = err.Error()
			continue
		}
		for _, step := range c.Steps() {
			if err := s.checkStep(p, c, step); err != nil {
				bad[c.Name] = err.Error()
				break
			}
		}
	}
	return bad
}

// checkStep asks a step's kind for its files, as a plan does first.
func (s Search) checkStep(p project.Project, c *project.Component, step project.Step) error {
	if step.Gate != nil || step.RootOf() != "" || step.IsCommand() {
		return nil
	}
	kind, err := s.Kinds.Of(step)
	if err != nil || kind.Inputs == nil {
		return err
	}
	for _, env := range s.Envs {
		values, unresolved, err := project.Resolve(step, project.Inputs{Env: env.Name, Vars: env.Vars})
		if err == nil && env.Deploys(c) {
			_, err = kind.Inputs(os.DirFS(s.Checkout.Dir), p.Dir, values)
			if len(unresolved) > 0 && !errors.Is(err, errors.ErrUnsupported) {
				continue
			}
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", step.Line, err)
		}
	}
	return nil
}
