package tfscan

import (
	"bytes"
	"path"
	"regexp"
	"slices"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	"github.com/chant-bot/chant/engine/project"
)

// modulesAmong implements project.ModuleFinder. It runs at every load, so it parses nothing if all directories have a backend.
func (t *Tree) modulesAmong(dirs, roots []string) (map[string]string, error) {
	open := map[string]bool{}
	for _, dir := range dirs {
		if t.lacksBackend(dir) {
			open[dir] = true
		}
	}
	users := map[string]string{}
	use := func(user, dir string) {
		if open[dir] && dir != user {
			users[dir] = user
			delete(open, dir)
		}
	}
	for _, root := range roots {
		if len(open) == 0 {
			break
		}
		for _, m := range t.modulesOf(root) {
			if m.parent != nil {
				use(m.parent.dir, m.dir)
			} else {
				use(root, m.dir) // the source of a unit
			}
			for _, file := range m.config.files {
				if target, links := t.resolve(file); len(links) > 0 && target != "" {
					use(m.dir, path.Dir(target))
				}
			}
		}
	}
	return users, t.err
}

// backendHeader also finds a backend in a file that does not parse.
var backendHeader = regexp.MustCompile(`^\s*(backend\s+"?\w+"?|cloud)\s*\{`)

// lacksBackend reports whether a directory has Terraform files, and neither a backend nor a unit.
func (t *Tree) lacksBackend(dir string) bool {
	names := t.names(dir)
	files := tffiles.ConfigFiles(names, tffiles.AnyPlanner)
	if len(files) == 0 || slices.Contains(names, unitName) {
		return false
	}
	for _, name := range files {
		for line := range bytes.Lines(t.text(path.Join(dir, name))) {
			if (bytes.Contains(line, []byte("backend")) || bytes.Contains(line, []byte("cloud"))) && backendHeader.Match(line) {
				return false
			}
		}
	}
	return t.config(dir).backend == nil
}

// modulesOf returns the module of a root, and the local ones that it uses at any depth.
func (t *Tree) modulesOf(dir string) []*module {
	s := t.newScan(Request{Root: project.Root{Dir: dir}})
	top := s.rootModule()
	if stack := s.stackOf(top.dir); stack != nil || t.exists(path.Join(top.dir, unitName)) {
		s.scanUnit(&Root{}, top, stack)
	}
	for i := 0; i < len(s.modules); i++ { //nolint:intrange // a call adds to them
		for _, b := range s.modules[i].config.ofKind("module") {
			s.modules[i].called(b)
		}
	}
	return s.modules
}
