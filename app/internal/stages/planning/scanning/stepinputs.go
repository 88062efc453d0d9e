package scanning

import (
	"errors"
	"fmt"
	"os"
	"path"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// StepInputs are the files of a step that has no Terraform root.
type StepInputs struct {
	Files *tfscan.Inputs
	Err   error // why the step cannot be planned
	Links kinds.Links
}

// scanSteps finds the inputs of every step that is neither a gate nor a root.
func (sc *Scanner) scanSteps(s *Scan) error {
	owners := map[string]stepref.Ref{}
	for _, c := range s.Project.Components {
		for i, step := range c.WithRollback().Steps() {
			if step.Gate != nil || step.RootOf() != "" {
				continue
			}
			ref := stepref.Ref{Component: c, Index: i}
			paths, problem := sc.pathsOf(s, step)
			files, err := s.filesOf(ref, paths)
			if err != nil {
				return fmt.Errorf("reading the inputs of %s: %w", ref.Member(), err)
			}
			s.Steps[ref.ID()] = &StepInputs{files, problem, sc.linksOf(s, ref)}
			if ref.IsRollback() || c.Disabled || !sc.Env.Deploys(c) {
				continue
			}
			name := ref.Member()
			if other, taken := owners[name]; taken {
				s.Steps[other.ID()].Err = NameTakenError(other)
				s.Steps[ref.ID()].Err = NameTakenError(ref)
			} else if s.Roots[name] != nil {
				s.Steps[ref.ID()].Err = NameTakenError(ref)
			}
			owners[name] = ref
		}
	}
	return nil
}

// NameTakenError returns the error for a step that has the name of another step or root.
func NameTakenError(ref stepref.Ref) error {
	field := "stack"
	if ref.Step().IsCommand() {
		field = "name"
	}
	return repository.Refusef("%s:%d: another step or a root is also named %q; set this step's %q to a unique name", ref.Step().File, ref.Step().Line, ref.Member(), field)
}

// pathsOf returns the paths whose changes select a step. If its kind cannot list them, it returns the whole project, so
// that no change is missed.
func (sc *Scanner) pathsOf(s *Scan, step project.Step) (paths []string, problem error) {
	values, unresolved, err := project.Resolve(step, project.Inputs{Env: sc.Env.Name, Vars: sc.Env.Vars})
	if err != nil || step.IsCommand() {
		return nil, err
	}
	kind, err := sc.Kinds.Of(step)
	if err != nil { // unknown kind: watch the files it names, so that editing them reports the error
		for _, v := range values {
			if text, _ := v.Text(); strings.ContainsAny(text, "./") {
				paths = append(paths, path.Join(s.Project.Dir, text))
			}
		}
		return paths, &repository.Refusal{Message: err.Error()}
	}
	if paths, err = s.listInputs(kind, step, values); err == nil {
		return paths, nil
	}
	if len(unresolved) > 0 && !s.unsupported(kind, values) {
		err = nil // checked again when the values are known
	}
	return []string{path.Clean(s.Project.Dir)}, err
}

// unsupported reports whether a kind would refuse a step even if all its values were known.
func (s *Scan) unsupported(kind kinds.Kind, values map[string]digest.Value) bool {
	if kind.Inputs == nil {
		return false
	}
	_, err := kind.Inputs(os.DirFS(s.Checkout.Dir), s.Project.Dir, values)
	return errors.Is(err, errors.ErrUnsupported)
}

func (s *Scan) listInputs(kind kinds.Kind, step project.Step, values map[string]digest.Value) ([]string, error) {
	var paths []string
	var err error
	if kind.Inputs != nil {
		paths, err = kind.Inputs(os.DirFS(s.Checkout.Dir), s.Project.Dir, values)
	}
	switch {
	case err != nil:
		return nil, repository.Refusef("%s:%d: %v", step.File, step.Line, err)
	case len(paths) == 0:
		return nil, repository.Refusef("%s:%d: this %s step has no input files, so an approval cannot be tied to its source", step.File, step.Line, step.Kind)
	}
	return paths, nil
}

// CheckInputs refuses a step that reads files which were not found when it was scanned. That happens if an upstream
// output names a file. Changes to such a file would neither select the step nor void its approval.
func (s *Scan) CheckInputs(kind kinds.Kind, ref stepref.Ref, values map[string]digest.Value) error {
	hashed := s.Steps[ref.ID()]
	step := ref.Step()
	if hashed == nil {
		return nil
	}
	paths, err := s.listInputs(kind, step, values)
	if err != nil {
		return err
	}
	used, err := s.Tree.Paths(paths...)
	if err != nil {
		return err
	}
	if links := used.OutsideLinks(); len(links) > 0 {
		return repository.Refusef("%s:%d: %s is a symbolic link that leads outside the repository; commit the file itself", step.File, step.Line, links[0])
	}
	if extra := lists.Without(used.Files(), hashed.Files.Files()); len(extra) > 0 {
		return repository.Refusef("%s:%d: an upstream output makes this step read %s, where changes would go unnoticed; name the file in the step itself", step.File, step.Line, extra[0])
	}
	return nil
}

func (sc *Scanner) linksOf(s *Scan, ref stepref.Ref) kinds.Links {
	kind, _ := sc.Kinds.Of(ref.Step())
	values, unresolved, err := project.Resolve(ref.Step(), project.Inputs{Env: sc.Env.Name, Vars: sc.Env.Vars})
	if err != nil || kind.Links == nil {
		return kinds.Links{}
	}
	for _, read := range unresolved { // use null, because an absent field would get its default
		field := values[read.Path[0]]
		members := map[string]digest.Value{}
		values[read.Path[0]] = digest.NullValue()
		if field.Kind() == digest.Object {
			for i, key := range field.Keys() {
				members[key] = field.At(i)
			}
			members[read.Path[1]] = digest.NullValue()
			values[read.Path[0]] = digest.ObjectOf(members)
		}
	}
	return kind.Links(os.DirFS(s.Checkout.Dir), s.Project.Dir, ref.Member(), values)
}
