// Package scanning reads a project at one commit without running Terraform: the input files of each step, and where
// the state of each root is. It also compares two commits, to tell a renamed root from a removed one.
package scanning

import (
	"cmp"
	"path"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/project"
)

// PathsIn turns paths that are relative to a root's directory into paths from the top of the repository.
func (s *Scan) PathsIn(root project.Root, names []string) (paths []string) {
	for _, name := range names {
		paths = append(paths, path.Join(s.Project.Dir, root.Dir, name))
	}
	return paths
}

// InputsNamed returns the input files of a member, or nil if there is no such member.
func (s *Scan) InputsNamed(member string) *tfscan.Inputs {
	ref, found := s.Member(member)
	if !found {
		return nil
	}
	_, inputs := s.InputsOf(ref)
	return inputs
}

// InputsByMember returns the input files of every member that has some.
func (s *Scan) InputsByMember() map[string]*tfscan.Inputs {
	all := map[string]*tfscan.Inputs{}
	for _, c := range s.Project.Components {
		for _, ref := range stepref.Members(c) {
			if _, inputs := s.InputsOf(ref); inputs != nil {
				all[ref.Member()] = inputs
			}
		}
	}
	return all
}

// Root returns a root as declared, and with the files of its component's onFailure commands in Watch.
func (s *Scan) Root(name string) project.Root {
	root := s.Project.Roots[name]
	root.Watch = append(slices.Clip(root.Watch), s.watched[name]...)
	return root
}

// HasInputAmong reports whether any of the files is an input of a root or another step.
func (s *Scan) HasInputAmong(files []string) bool {
	for _, root := range s.Roots {
		if root.Inputs.Touched(files) {
			return true
		}
	}
	for _, step := range s.Steps {
		if step.Files.Touched(files) {
			return true
		}
	}
	return false
}

// Enabled finds a member that an environment applies. s may be nil.
func (s *Scan) Enabled(env, member string) (_ stepref.Ref, found bool) {
	ref, found := s.Member(member)
	if !found {
		return ref, false
	}
	declared, found := s.DeclaredEnv(env)
	return ref, found && !ref.Component.Disabled && declared.Deploys(ref.Component)
}

// DeclaredEnv returns an environment as the checkout itself declares it.
func (s *Scan) DeclaredEnv(name string) (project.Env, bool) {
	for _, env := range s.Checkout.Workspace.Declaration.Envs(name) {
		if env.Name == name {
			return env, true
		}
	}
	return project.Env{}, false
}

// AnchorOf returns the path that identifies a root: the one that its root rule matched, or else its directory.
func AnchorOf(p project.Project, root project.Root) string {
	return path.Join(p.Dir, cmp.Or(root.Origin.Path, root.Dir))
}

// HomeOf returns a root's directory, or that of the Terragrunt stack that generates it.
func (s *Scan) HomeOf(name string) string {
	if unit := s.UnitOf(name); unit != nil && unit.Stack != nil {
		return unit.Stack.Dir
	}
	return path.Join(s.Project.Dir, s.Project.Roots[name].Dir)
}

// ComponentOf returns the component that deploys a root, or an empty one.
func (s *Scan) ComponentOf(root string) *project.Component {
	for _, c := range s.Project.Components {
		if slices.Contains(c.Roots(), root) {
			return c
		}
	}
	return &project.Component{}
}

// Scan is a project of one checkout, with a scan of each of its roots.
type Scan struct {
	Checkout *repository.Checkout
	Project  project.Project
	Roots    map[string]*tfscan.Root
	Requests map[string]*tfscan.Request
	Steps    map[stepref.ID]*StepInputs // the steps that are neither Terraform roots nor gates
	Tree     *tfscan.Tree
	watched  map[string][]string // by root; see watchFailures
	ByName   func() map[string]stepref.Ref
}

// StepTouched reports whether any of the files is an input of one of a component's steps that is not a root.
func (s *Scan) StepTouched(c *project.Component, files []string) bool {
	return len(s.Steps) > 0 && slices.ContainsFunc(stepref.All(c), func(r stepref.Ref) bool { return s.Steps[r.ID()] != nil && s.Steps[r.ID()].Files.Touched(files) })
}

// IsDeclaration reports whether a change to a file can change what the project declares.
func (s *Scan) IsDeclaration(file string) bool {
	return project.IsDeclaration(file) || s.Project.IsBackendFile(file) || s.Project.RulesRead(file) ||
		slices.ContainsFunc(project.Globs(s.Checkout.Workspace.Declaration), func(glob string) bool { return project.MatchGlob(glob, file) })
}

// TouchesAny reports whether any of the files matches one of the globs. Without globs, it returns true.
func TouchesAny(globs, files []string) bool {
	return len(globs) == 0 || slices.ContainsFunc(files, func(file string) bool {
		return slices.ContainsFunc(globs, func(glob string) bool { return project.MatchGlob(glob, file) })
	})
}

// Member finds a member by its name. s may be nil.
func (s *Scan) Member(name string) (_ stepref.Ref, found bool) {
	if s == nil {
		return stepref.Ref{}, false
	}
	ref, found := s.ByName()[name]
	return ref, found
}

func membersByName(p project.Project) map[string]stepref.Ref {
	all := map[string]stepref.Ref{}
	for _, c := range p.Components {
		for _, ref := range stepref.Members(c) {
			all[ref.Member()] = ref
		}
	}
	return all
}

// NameOf returns what s calls a member of another scan. A renamed root is recognised by its state.
func (s *Scan) NameOf(member string, in *Scan) string {
	if s.Roots[member] != nil || in.Roots[member] == nil {
		return member
	}
	return cmp.Or(s.RootWith(member, in.StateOf(member)), member)
}

// InputsOf returns a member's root and its input files. The root is zero for a step of another kind, and the files are
// nil for a gate.
func (s *Scan) InputsOf(ref stepref.Ref) (project.Root, *tfscan.Inputs) {
	if step := s.Steps[ref.ID()]; step != nil {
		return project.Root{}, step.Files
	}
	if root := s.Roots[ref.Member()]; root != nil {
		return s.Root(ref.Member()), root.Inputs
	}
	return project.Root{}, nil
}

// StatelessSteps lists the members that are neither roots nor commands.
func (s *Scan) StatelessSteps() []string {
	var names []string
	for _, c := range s.Project.Components {
		for _, ref := range stepref.All(c) {
			if s.Steps[ref.ID()] != nil && !ref.Step().IsCommand() {
				names = append(names, ref.Member())
			}
		}
	}
	return names
}

// UnitOf returns the Terragrunt unit of a root, or nil if it is plain Terraform.
func (s *Scan) UnitOf(root string) *tfscan.Unit {
	if scan := s.Roots[root]; scan != nil {
		return scan.Unit
	}
	return nil
}

// HasDeclarationAmong reports whether any of the files configures chant: a declaration, a policy, an Op or the list of
// signers. It follows links and submodules.
func (s *Scan) HasDeclarationAmong(files []string) (bool, error) {
	d := s.Checkout.Workspace.Declaration
	paths := []string{d.File, project.TrustFile, project.SignersFile}
	if d.Identity != nil && d.Identity.SignersFile != "" {
		paths = append(paths, d.Identity.SignersFile)
	}
	for _, r := range cmp.Or(d.Bot, &project.Bot{}).Rules {
		if paths = append(paths, r.Check.Paths()...); r.CodeOwners != nil {
			paths = append(paths, r.CodeOwners.File)
		}
	}
	for _, c := range s.Project.Components {
		paths = append(paths, c.File)
	}
	for _, root := range s.Project.Roots {
		paths = append(paths, root.File)
	}
	read, err := s.Tree.Paths(paths...)
	if err != nil {
		return false, err
	}
	return read.Touched(files) || slices.ContainsFunc(files, s.IsDeclaration) || TouchesAny([]string{"**/*.op.*"}, files), nil
}
