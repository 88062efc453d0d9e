package lineage

// This file decides whether the commit that adds a root may have moved it from another path. Such a root
// may have resources in a state that chant does not know.

import (
	"path"
	"slices"
	"strings"
)

// ChangedFile is a file that a commit adds to a new root, or deletes anywhere.
type ChangedFile struct {
	Path string
	Text string // the content, for a settings file
	// Config marks Terraform code. Addresses are its resources and module calls, also the former ones of moved blocks.
	Config    bool
	Addresses []string
	// Opaque marks a file whose content is not known, such as a link or code that does not parse.
	Opaque bool
}

// MayHaveMoved reports whether a new root's added files may be deleted files that were moved. Names such as main.tf are in
// every root, so a file's name decides only where its content cannot.
func MayHaveMoved(added, deleted []ChangedFile) bool {
	if len(added) == 1 && !added[0].Config { // the root is one file that a pattern matched, so compare names
		return slices.ContainsFunc(deleted, func(old ChangedFile) bool { return path.Base(old.Path) == path.Base(added[0].Path) })
	}
	var addresses []string
	for _, f := range added {
		addresses = append(addresses, f.Addresses...)
	}
	return slices.ContainsFunc(deleted, func(old ChangedFile) bool {
		return shareAny(old.Addresses, addresses) || slices.ContainsFunc(added, func(now ChangedFile) bool {
			return path.Base(old.Path) == path.Base(now.Path) && mayBeSameFile(old, now, len(addresses) > 0)
		})
	})
}

// mayBeSameFile reports whether an added file may be a deleted one of the same name. hasCode says that the new root has
// resources in its own files.
func mayBeSameFile(old, now ChangedFile, hasCode bool) bool {
	switch {
	case !old.Config && !IsToolSettings(old.Path):
		return false
	case !hasCode || old.Opaque || now.Opaque:
		return true
	case old.Config: // a move may rename every resource too
		return len(old.Addresses) > 0 && path.Base(path.Dir(old.Path)) == path.Base(path.Dir(now.Path))
	}
	return shareAny(settingsIn(old.Text), settingsIn(now.Text))
}

// IsToolSettings reports whether a file may hold the settings, such as variables or a backend, that make shared code a
// deployment of its own. Hidden files, such as the lock file, do not.
func IsToolSettings(file string) bool {
	return !strings.HasPrefix(path.Base(file), ".") &&
		slices.Contains([]string{".tfvars", ".tfbackend", ".hcl", ".conf", ".config", ".json", ".yaml", ".yml"}, path.Ext(file))
}

// settingsIn returns the lines that assign a value, without spaces.
func settingsIn(text string) (lines []string) {
	for line := range strings.Lines(text) {
		if strings.ContainsAny(line, "=:") {
			lines = append(lines, strings.Join(strings.Fields(line), ""))
		}
	}
	return lines
}

func shareAny(a, b []string) bool {
	in := make(map[string]bool, len(a))
	for _, text := range a {
		in[text] = true
	}
	return slices.ContainsFunc(b, func(text string) bool { return in[text] })
}
