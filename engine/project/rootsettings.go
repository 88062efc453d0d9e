package project

import "path"

// RootSettings returns a root with what it inherits and without its variables, which are in its component. files
// are those that the settings come from, relative to the workspace.
func (p Project) RootSettings(name string) (settings Root, files []string) {
	root := p.Roots[name]
	files = []string{root.File}
	for _, file := range root.BackendFiles {
		files = append(files, path.Join(p.Dir, root.Dir, file))
	}
	if root.Binary == "" && p.Config != nil {
		files = append(files, p.Config.File)
	}
	if x := p.terraform().Expansion; x != nil && root.Origin.Rule != "" {
		files = append(files, x.lists[name]...)
	}
	return p.effective(name), files
}
