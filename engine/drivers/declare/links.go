package declare

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// Tree is a commit or a checkout. Its functions are given paths without symbolic links.
type Tree struct {
	// List returns the type of each entry of a directory. A submodule that it cannot enter is fs.ModeIrregular.
	List     func(dir string) (map[string]fs.FileMode, error)
	ReadLink func(name string) (string, error)
}

// Links are the symbolic links on the way to some paths and below them.
type Links struct {
	// To has the final target of each link, from the top of the repository.
	To map[string]string
	// Targets are the files and directories that the paths reach through links.
	Targets []string
}

// Links finds the symbolic links on the way to paths and below them. An error for a link that cannot be used is
// project.Problems.
func (t Tree) Links(paths []string) (Links, error) {
	w := linkWalk{tree: t, found: Links{To: map[string]string{}}, done: map[string]bool{}}
	for _, name := range paths {
		if err := w.visit(path.Clean(name), nil); err != nil {
			return w.found, err
		}
	}
	return w.found, nil
}

// Resolve returns the path without links that a name stands for. Errors are as for Links.
func (t Tree) Resolve(name string) (string, error) {
	w := linkWalk{tree: t, found: Links{To: map[string]string{}}}
	at, err := w.resolve(place{".", fs.ModeDir}, name, "")
	return at.name, err
}

type linkWalk struct {
	tree  Tree
	found Links
	done  map[string]bool
	hops  int
}

type place struct {
	name string
	mode fs.FileMode
}

func unusableLink(link, message string) error {
	return project.Problems{{Code: project.CodeInvalid, File: link, Message: "is a symbolic link " + message, Next: "give it a relative target in the repository, or replace it with a copy"}}
}

// visit finds the links of a path. through has the paths whose links led to it.
func (w *linkWalk) visit(name string, through []string) error {
	w.hops = 0
	at, err := w.resolve(place{".", fs.ModeDir}, name, "")
	if err != nil {
		return err
	}
	if at.name != name {
		through = append(slices.Clone(through), name)
		if slices.ContainsFunc(through, func(link string) bool { return at.name == "." || strings.HasPrefix(link, at.name+"/") }) {
			return unusableLink(name, "to a directory that leads back to it")
		}
		if !slices.Contains(w.found.Targets, at.name) {
			w.found.Targets = append(w.found.Targets, at.name)
		}
	}
	if !at.mode.IsDir() || w.done[at.name] {
		return nil
	}
	entries, err := w.tree.List(at.name)
	for _, below := range slices.Sorted(maps.Keys(entries)) {
		if err == nil && entries[below]&(fs.ModeDir|fs.ModeSymlink) != 0 {
			err = w.visit(path.Join(at.name, below), through)
		}
	}
	w.done[at.name] = true
	return err
}

// resolve follows the path name from a directory. If name is the target of a symbolic link, link names that link, and the
// target must exist.
func (w *linkWalk) resolve(at place, name, link string) (_ place, err error) {
	for part := range strings.SplitSeq(name, "/") {
		switch {
		case part == "" || part == ".":
		case part == ".." && at.name == ".":
			return at, unusableLink(link, "that leaves the repository")
		case part == ".." && at.mode.IsDir():
			at.name = path.Dir(at.name)
		case part != ".." && at.mode == fs.ModeIrregular:
			at.name = path.Join(at.name, part)
		default:
			if at, err = w.enter(at, part, link); err != nil {
				return at, err
			}
		}
	}
	return at, nil
}

func (w *linkWalk) enter(dir place, part, link string) (_ place, err error) {
	const maxHops = 40 // as on Linux
	var entries map[string]fs.FileMode
	if dir.mode.IsDir() {
		if entries, err = w.tree.List(dir.name); err != nil {
			return dir, err
		}
	}
	mode, exists := entries[part]
	at := place{path.Join(dir.name, part), mode}
	if !exists && link != "" {
		return at, unusableLink(link, "to "+at.name+", which does not exist")
	} else if mode != fs.ModeSymlink {
		return at, nil
	}
	target, err := w.tree.ReadLink(at.name)
	switch w.hops++; {
	case err != nil:
		return at, err
	case w.hops > maxHops:
		return at, unusableLink(at.name, "in a loop")
	case path.IsAbs(target):
		return at, unusableLink(at.name, "to an absolute path")
	}
	to, err := w.resolve(dir, target, at.name)
	if err == nil {
		w.found.To[at.name] = to.name
	}
	return to, err
}

func checkoutTree(top string) Tree {
	return Tree{
		ReadLink: func(name string) (string, error) { return os.Readlink(filepath.Join(top, name)) },
		List: func(dir string) (map[string]fs.FileMode, error) {
			entries, err := os.ReadDir(filepath.Join(top, dir))
			types := map[string]fs.FileMode{}
			for _, e := range entries {
				types[e.Name()] = e.Type()
			}
			delete(types, ".git")
			return types, err
		},
	}
}

// linkWarnings describes the first link of each policy that cannot be used.
func linkWarnings(dir string, d *project.Declaration) (warnings []string) {
	if d == nil || d.Bot == nil {
		return nil
	}
	for _, r := range d.Bot.Rules {
		_, err := checkoutTree(dir).Links(r.Check.Paths())
		if problems, unusable := errors.AsType[project.Problems](err); unusable && r.Check.Conftest.Problem == "" {
			warnings = append(warnings, d.File+": rule "+r.Name+": the plans that it checks fail: "+problems.Error())
		}
	}
	return warnings
}
