package project

import (
	"cmp"
	"maps"
	"path"
	"slices"
)

// ModuleFinder returns those of dirs that are modules: they have no backend, and one of the roots calls or links to
// them. Each maps to a directory that does so. All paths are relative to the workspace.
type ModuleFinder func(dirs, roots []string) (users map[string]string, err error)

// findModules finds the matched directories that are modules. It runs before any root is declared, because a module
// lacks the files and the environment that its root rule expects.
func (x *expander) findModules() (err error) {
	find := x.Expansion.tree.Modules
	if find == nil {
		return nil
	}
	dirs, roots := map[string]bool{}, map[string]bool{}
	for dir := range x.explicit {
		roots[path.Join(x.dir, dir)] = true
	}
	held := 0
	for _, rule := range x.Rules {
		matches := x.matches(rule)
		if held += len(matches); held <= MaxRoots { // many wide rules would otherwise fill the memory
			x.matched[rule.field] = matches
		}
		for _, in := range matches {
			dir := x.dirOf(rule, in)
			roots[dir] = true
			if x.skipsModules(rule) {
				dirs[dir] = true
			}
		}
	}
	x.Expansion.modules, err = find(slices.Sorted(maps.Keys(dirs)), slices.Sorted(maps.Keys(roots)))
	for module, user := range x.Expansion.modules {
		x.Expansion.decideModules[module] = true
		x.Expansion.decideModules[user] = true
	}
	return err
}

// skipsModules reports whether a root rule ignores directories that look like modules. It does not if its roots can
// lack a backend block: a hook can write one, and the tool choudoufu needs no state.
func (x *expander) skipsModules(rule RootRule) bool {
	binary := cmp.Or(rule.node.Get("binary"), &Node{Text: x.Binary}).Text
	return rule.match != nil && rule.node.Get("hooks") == nil && (binary == "terraform" || binary == "tofu")
}

// dirOf returns the directory of a match in the workspace. It leaves the placeholders of "each" as they are.
func (x *expander) dirOf(rule RootRule, in instance) string {
	dir := rule.node.Get("dir")
	if dir == nil {
		return path.Join(x.dir, in.dir)
	}
	if !x.spend(rule, len(dir.Text)) {
		return x.dir
	}
	return path.Join(x.dir, placeholder.ReplaceAllStringFunc(dir.Text, func(token string) string {
		value := in.values[token[1:len(token)-1]].text
		if value == "" || !x.spend(rule, len(value)) {
			return token
		}
		return value
	}))
}

func (x *expander) isModule(rule RootRule, in instance) bool {
	return len(x.Expansion.modules) > 0 && x.skipsModules(rule) && x.Expansion.modules[x.dirOf(rule, in)] != ""
}

// ModuleUser returns a directory that calls or links to dir, if the root rules skipped dir as a module, and otherwise
// "". Both are relative to the workspace.
func (p Project) ModuleUser(dir string) string {
	return cmp.Or(p.terraform().Expansion, &Expansion{}).modules[dir]
}
