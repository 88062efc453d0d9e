package declare

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// Entry is one name in a directory.
type Entry struct {
	Name string
	Dir  bool
}

// Lister lists a directory of a checkout or of a git tree, sorted by name. "."
// is the top.
type Lister func(dir string) ([]Entry, error)

// Projects returns the projects of a workspace. It uses only file names, so a git tree gives the same answer as its
// checkout.
func Projects(d *project.Declaration, list Lister) ([]project.WorkspaceProject, error) {
	return d.Projects(func() (bool, error) { return rootHolds(d, list) })
}

func rootHolds(d *project.Declaration, list Lister) (bool, error) {
	top, err := list(".")
	if err != nil {
		return false, err
	}
	if holdsConfig(top, configNames()) {
		return true, nil
	}
	w := walk{d: d, list: list, globs: project.Globs(d), most: 1}
	err = w.dir(".", top)
	return len(w.files) > 0, err
}

func holdsConfig(entries []Entry, names []string) bool {
	return slices.ContainsFunc(entries, func(e Entry) bool { return slices.Contains(names, e.Name) })
}

// walk looks for component files, in name order. Dot directories, node_modules,
// members' directories and projects of their own are left out; links to
// directories are not followed.
type walk struct {
	d      *project.Declaration
	list   Lister
	globs  []string
	most   int // the walk stops above this many files
	files  []string
	missed []string // component files that the globs miss only by their extension
	others []string // directories that are projects of their own
}

func (w *walk) dir(dir string, entries []Entry) error {
	for _, e := range entries {
		name := path.Join(dir, e.Name)
		if !e.Dir {
			w.file(name, entries)
		} else if err := w.enter(name); err != nil {
			return err
		}
		if len(w.files) >= w.most {
			return nil
		}
	}
	return nil
}

var componentName = regexp.MustCompile(`(?i)^(.*)\.component\.(json[c5]?|ya?ml)$`)

// file adds name to w.files if it matches, or to w.missed if it would match as JSON or YAML. A file beside a matched one
// of the same base name may be its source, and does not count as missed.
func (w *walk) file(name string, siblings []Entry) {
	if w.matches(name) {
		w.files = append(w.files, name)
		return
	}
	if !strings.Contains(strings.ToLower(name), ".component.") { // much faster than the expression
		return
	}
	m := componentName.FindStringSubmatch(name)
	if m == nil {
		return
	}
	missed := false
	for _, ext := range []string{"json", "jsonc", "yaml", "yml"} {
		if other := m[1] + ".component." + ext; w.matches(other) {
			if slices.Contains(siblings, Entry{Name: path.Base(other)}) {
				return
			}
			missed = true
		}
	}
	if missed {
		w.missed = append(w.missed, name)
	}
}

func (w *walk) matches(name string) bool {
	return slices.ContainsFunc(w.globs, func(g string) bool { return project.MatchGlob(g, name) })
}

func (w *walk) enter(name string) error {
	if base := path.Base(name); strings.HasPrefix(base, ".") || base == "node_modules" {
		return nil
	}
	if m, ok := w.d.ProjectOf(name); ok && m.Dir == name {
		return nil
	}
	entries, err := w.list(name)
	if err != nil {
		return fmt.Errorf("looking for components in %s: %w", name, err)
	}
	// A directory with a config is a project of its own.
	if holdsConfig(entries, append(configNames(), "chant.config.ts")) {
		w.others = append(w.others, name)
		return nil
	}
	return w.dir(name, entries)
}
