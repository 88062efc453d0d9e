package planning

import (
	"errors"
	"fmt"
	"os"
	"path"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// stepInputs are the files of a step that has no Terraform root.
type stepInputs struct {
	files *tfscan.Inputs
	err   error // why the step cannot be planned
	links kinds.Links
}

func (in PlanInput) kindOf(step project.Step) (kinds.Kind, error) {
	kind, err := in.kinds.Of(step)
	switch {
	case err != nil:
		return kind, &failure.Refusal{Message: err.Error()}
	case in.instance != nil && !kind.Instances:
		return kind, failure.Refusef("%s:%d: a %s step cannot deploy a separate copy for a pull request; move it to a component that the change does not reach", step.File, step.Line, step.Kind)
	}
	return kind, nil
}

// scanSteps finds the inputs of every step that is neither a gate nor a root.
func (in PlanInput) scanSteps(s *scanned) error {
	owners := map[string]StepRef{}
	for _, c := range s.project.Components {
		for i, step := range c.WithRollback().Steps() {
			if step.Gate != nil || step.RootOf() != "" {
				continue
			}
			ref := StepRef{c, i}
			paths, problem := in.pathsOf(s, step)
			files, err := s.filesOf(ref, paths)
			if err != nil {
				return fmt.Errorf("reading the inputs of %s: %w", ref.Member(), err)
			}
			s.steps[ref.id()] = &stepInputs{files, problem, in.linksOf(s, ref)}
			if ref.IsRollback() || c.Disabled || !in.Env.Deploys(c) {
				continue
			}
			name := ref.Member()
			if other, taken := owners[name]; taken {
				s.steps[other.id()].err, s.steps[ref.id()].err = nameTaken(other), nameTaken(ref)
			} else if s.roots[name] != nil {
				s.steps[ref.id()].err = nameTaken(ref)
			}
			owners[name] = ref
		}
	}
	return nil
}

func nameTaken(ref StepRef) error {
	field := "stack"
	if ref.Step().IsCommand() {
		field = "name"
	}
	return failure.Refusef("%s:%d: another step or a root is also named %q; set this step's %q to a unique name", ref.Step().File, ref.Step().Line, ref.Member(), field)
}

// pathsOf returns the paths whose changes select a step. If its kind cannot list them, that is
// the whole project, so that no change is missed.
func (in PlanInput) pathsOf(s *scanned, step project.Step) (paths []string, problem error) {
	values, unresolved, err := project.Resolve(step, project.Inputs{Env: in.Env.Name, Vars: in.Env.Vars})
	if err != nil || step.IsCommand() {
		return nil, err
	}
	kind, err := in.kinds.Of(step)
	if err != nil { // a change to a file that it names must fail, not pass unnoticed
		for _, v := range values {
			if text, _ := v.Text(); strings.ContainsAny(text, "./") {
				paths = append(paths, path.Join(s.project.Dir, text))
			}
		}
		return paths, &failure.Refusal{Message: err.Error()}
	}
	if paths, err = s.listInputs(kind, step, values); err == nil {
		return paths, nil
	}
	if len(unresolved) > 0 && !s.unsupported(kind, values) {
		err = nil // checked again when the values are known
	}
	return []string{path.Clean(s.project.Dir)}, err
}

// unsupported reports whether a kind refuses a step whatever its missing values are.
func (s *scanned) unsupported(kind kinds.Kind, values map[string]digest.Value) bool {
	if kind.Inputs == nil {
		return false
	}
	_, err := kind.Inputs(os.DirFS(s.checkout.Dir), s.project.Dir, values)
	return errors.Is(err, errors.ErrUnsupported)
}

func (s *scanned) listInputs(kind kinds.Kind, step project.Step, values map[string]digest.Value) ([]string, error) {
	var paths []string
	var err error
	if kind.Inputs != nil {
		paths, err = kind.Inputs(os.DirFS(s.checkout.Dir), s.project.Dir, values)
	}
	switch {
	case err != nil:
		return nil, failure.Refusef("%s:%d: %v", step.File, step.Line, err)
	case len(paths) == 0:
		return nil, failure.Refusef("%s:%d: this %s step has no input files, so an approval cannot be tied to its source", step.File, step.Line, step.Kind)
	}
	return paths, nil
}

// checkInputs refuses a step whose resolved fields name files that its source hash leaves out.
func (s *scanned) checkInputs(kind kinds.Kind, ref StepRef, values map[string]digest.Value) error {
	hashed, step := s.steps[ref.id()], ref.Step()
	if hashed == nil {
		return nil
	}
	paths, err := s.listInputs(kind, step, values)
	if err != nil {
		return err
	}
	used, err := s.tree.Paths(paths...)
	if err != nil {
		return err
	}
	if links := used.OutsideLinks(); len(links) > 0 {
		return failure.Refusef("%s:%d: %s is a symbolic link that leads outside the repository; commit the file itself", step.File, step.Line, links[0])
	}
	if extra := lists.Without(used.Files(), hashed.files.Files()); len(extra) > 0 {
		return failure.Refusef("%s:%d: an upstream output makes this step read %s, where changes would go unnoticed; name the file in the step itself", step.File, step.Line, extra[0])
	}
	return nil
}

// inputsOf returns a member's root, which is zero for other kinds, and its files, or nil.
func (s *scanned) inputsOf(ref StepRef) (project.Root, *tfscan.Inputs) {
	if step := s.steps[ref.id()]; step != nil {
		return project.Root{}, step.files
	}
	if root := s.roots[ref.Member()]; root != nil {
		return s.root(ref.Member()), root.Inputs
	}
	return project.Root{}, nil
}

// stacks lists the members that are neither roots nor commands.
func (s *scanned) stacks() []string {
	var names []string
	for _, c := range s.project.Components {
		for _, ref := range StepsOf(c) {
			if s.steps[ref.id()] != nil && !ref.Step().IsCommand() {
				names = append(names, ref.Member())
			}
		}
	}
	return names
}
