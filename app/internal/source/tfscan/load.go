package tfscan

import (
	"maps"
	"os"
	"path"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

// Load reads the workspace of a checkout, with the units of the stacks that its rules reach.
func Load(dir string, o declare.Options) (*project.Workspace, error) {
	var t *Tree
	o.Stack = func(stackDir string) (declare.Stack, error) {
		if t == nil {
			t = Known{Dirs: o.Dirs, Files: o.Files}.Tree(os.DirFS(dir))
		}
		s := t.newScan(Request{ProjectDir: stackDir})
		stack := s.stack(stackDir)
		if stack.Template {
			return declare.Stack{}, t.err
		}
		// The paths include those where a new file would be found first.
		return declare.Stack{Units: stack.Units, Files: slices.Sorted(maps.Keys(s.inputs.paths)), Problem: stack.Problem}, t.err
	}
	return o.Load(dir)
}

// Deployable returns the directories with a backend or a unit that a file is a direct part of, or generates.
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
	hasCode := slices.ContainsFunc(t.names(dir), func(name string) bool { return name == unitName || IsConfig(name) })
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

// Deployable reports whether a directory has a state of its own, unless another one uses it.
func (o *Outline) Deployable() bool {
	if o.Unit != nil {
		return o.Problem != "" || !o.Unit.Template && !o.Unit.Empty
	}
	return o.BackendFile != "" || o.unparsedBackend
}
