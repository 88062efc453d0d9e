package declare

import (
	"fmt"
	"os"
	"slices"

	"github.com/chant-bot/chant/engine/project"
)

// OpFiles lists the Op files of a project in the checkout at dir, in name order.
func OpFiles(dir string, w *project.Workspace, p project.Project) ([]string, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, fmt.Errorf("opening the checkout: %w", err)
	}
	defer root.Close()
	l := &loader{root: root}
	found := walk{d: w.Declaration, list: l.list, globs: []string{"**/*.op.*"}, most: maxFiles}
	entries, err := l.list(p.Dir)
	if err == nil {
		err = found.dir(p.Dir, entries)
	}
	if err != nil {
		return nil, fmt.Errorf("looking for Ops in %s: %w", p.Dir, err)
	}
	return slices.DeleteFunc(found.files, func(file string) bool { return project.OpName(file) == "" }), nil
}

// LoadOp reads one Op file of the checkout at dir. A fault in the file is project.Problems.
func LoadOp(dir, file string) (*project.Op, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, fmt.Errorf("opening the checkout: %w", err)
	}
	defer root.Close()
	n, err := (&loader{root: root}).parse(file)
	if err != nil {
		return nil, err
	}
	return project.ParseOp(n)
}
