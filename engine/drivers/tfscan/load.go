package tfscan

import (
	"maps"
	"os"
	"path"
	"slices"
	"sync"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

// Load reads the workspace of a checkout, with the units of the stacks that its rules reach, and without
// the modules that they match.
func Load(dir string, o declare.Options) (*project.Workspace, error) {
	tree := sync.OnceValue(func() *Tree { return Known{Dirs: o.Dirs, Files: o.Files}.Tree(os.DirFS(dir)) })
	o.Modules = func(dirs, roots []string) (map[string]string, error) { return tree().modulesAmong(dirs, roots) }
	o.Stack = func(stackDir string) (declare.Stack, error) {
		t := tree()
		s := t.newScan(Request{ProjectDir: stackDir})
		stack := s.stack(stackDir)
		if stack.Template {
			return declare.Stack{}, t.err
		}
		// The paths include missing files that would take precedence if someone added them.
		return declare.Stack{Units: stack.Units, Files: slices.Sorted(maps.Keys(s.inputs.paths)), Problem: stack.Problem}, t.err
	}
	return o.Load(dir)
}

// IsCode reports whether a file is named like Terraform configuration or a unit.
func IsCode(file string) bool { return path.Base(file) == unitName || IsConfig(file) }

// HasCode reports whether a directory has such a file, or a stack generates it.
func (t *Tree) HasCode(dir string) (bool, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.newScan(Request{ProjectDir: dir})
	if stack := s.stackOf(dir); stack != nil {
		return slices.Contains(stack.Units, dir), t.err
	}
	return slices.ContainsFunc(t.commonNames(s.inputs.rootDir), IsCode), t.err
}

// Deployable returns the directory of a file if that has a backend or a Terragrunt unit. For a stack file, it returns the
// units that the stack generates.
func (t *Tree) Deployable(file string) ([]string, error) {
	dir := path.Dir(file)
	if path.Base(file) == StackFile {
		stack, err := t.Stack(dir)
		if err != nil || stack.Template {
			return nil, err
		}
		return stack.Units, nil
	}
	t.mu.Lock()
	hasCode := slices.ContainsFunc(t.commonNames(dir), IsCode)
	t.mu.Unlock()
	if !hasCode || isDoc(file) || project.IsDeclaration(file) {
		return nil, nil
	}
	o, err := t.Outline(Request{Root: project.Root{Dir: dir}})
	if err != nil || !o.Deployable() {
		return nil, err
	}
	return []string{dir}, nil
}

// Deployable reports whether the directory would have a state of its own. It may still be a module that another directory
// uses.
func (o *Outline) Deployable() bool {
	if o.Unit != nil {
		return o.Problem != "" || !o.Unit.Template && !o.Unit.Empty
	}
	return o.BackendFile != "" || o.unparsedBackend
}
