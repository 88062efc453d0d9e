package scaffold

// This file completes a directory's layout from the directories beside it.

import (
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/lists"
)

// stateNames are the backend settings that tell one root's state from another's in the same store.
var stateNames = []string{"key", "prefix", "path", "address", "schema_name", "secret_suffix", "name"}

// lender is a directory whose backend files name a store, such as a bucket, but no state in it. Neighbouring
// directories can therefore use them too.
type lender struct {
	*directory

	files []string
	// stores has the settings of its files, by label.
	stores map[string]map[string]string
}

// indexLenders lists the lenders by the directory that they are in.
func (v *variantFinder) indexLenders() map[string][]lender {
	lenders := map[string][]lender{}
	for _, d := range v.layout.sortedDirs() {
		if d.path == "." || d.Unit != nil || v.layout.notRoot(d) != "" {
			continue
		}
		if l, lends := v.lenderOf(d); lends {
			lenders[path.Dir(d.path)] = append(lenders[path.Dir(d.path)], l)
		}
	}
	return lenders
}

func (v *variantFinder) lenderOf(d *directory) (_ lender, lends bool) {
	l := lender{directory: d, stores: map[string]map[string]string{}}
	for _, file := range v.layout.loose[d.path] {
		if !v.checkout.isBackendFile(d, file) {
			continue
		}
		data, _ := fs.ReadFile(v.checkout.fsys, file) // addFile reports a fault
		settings, err := declare.ParseBackendFile(data, file)
		if err != nil || len(lists.Among(slices.Collect(maps.Keys(settings)), stateNames)) > 0 {
			return lender{}, false
		}
		label := labelOf(relative(d.path, file))
		if l.stores[label] == nil {
			l.stores[label] = map[string]string{}
		}
		maps.Copy(l.stores[label], settings)
		l.files = append(l.files, file)
	}
	return l, len(l.files) > 0
}

// lenderFor returns the nearest lender that completes a directory's backend. There is none if the nearest ones disagree.
func (v *variantFinder) lenderFor(d *directory) (_ lender, found bool) {
	if len(d.BackendLacks) == 0 || !d.State.Resolved() {
		return lender{}, false
	}
	for dir := d.path; dir != "."; {
		dir = path.Dir(dir)
		fitting := slices.DeleteFunc(slices.Clone(v.lenders()[dir]), func(l lender) bool { return !v.fits(l, d) })
		if len(fitting) == 0 {
			continue
		}
		differs := func(l lender) bool { return !maps.EqualFunc(l.stores, fitting[0].stores, maps.Equal) }
		return fitting[0], !slices.ContainsFunc(fitting, differs)
	}
	return lender{}, false
}

// fits reports whether a directory can use a lender's backend files. It cannot if both have the same state key, which is
// how one root is copied for several accounts.
func (v *variantFinder) fits(l lender, d *directory) bool {
	env := v.layout.envOfPath(l.path)
	return l.Backend == d.Backend && l.State.Key() != d.State.Key() && (env == "" || env == v.layout.envOfPath(d.path))
}

// borrowBackends adds a neighbour's backend files. A directory with var files gets only those of its own variants.
func (v *variantFinder) borrowBackends(sets fileSets, d *directory) {
	l, found := v.lenderFor(d)
	if !found {
		return
	}
	var own []string
	for _, label := range sets.labels(v.checkout, d) {
		own = append(own, label, envOfLabel(label))
	}
	for _, file := range l.files {
		v.addFile(sets, d, file, relative(l.path, file), true)
	}
	if len(own) > 0 {
		maps.DeleteFunc(sets.backends, func(label string, _ []string) bool { return label != "" && !slices.Contains(own, label) })
	}
}

// siblingPath is equal for the files at the same place in directories beside each other.
func siblingPath(dir, rel string) string { return path.Dir(dir) + "/*/" + rel }

// indexAlternatives returns the siblingPath of each var or backend file for which hasAlternative is true.
func (v *variantFinder) indexAlternatives() map[string]bool {
	found := map[string]bool{}
	for dir := range v.layout.dirs {
		for _, file := range v.layout.loose[dir] {
			if v.checkout.hasAlternative(file) {
				found[siblingPath(dir, relative(dir, file))] = true
			}
		}
	}
	return found
}

// followWorkspaces infers a workspace for a root whose directory has only one var file. It takes the workspace that the
// same file has in all sibling directories, since one file alone does not show that workspaces are used.
func (v *variantFinder) followWorkspaces() error {
	inferred := slices.DeleteFunc(slices.Clone(v.result.Roots), func(r *Root) bool { return r.project != nil || r.labelFile == "" })
	variants := map[string]int{}
	for _, r := range inferred {
		variants[r.Dir]++
	}
	workspaces := map[string][]string{}
	for _, r := range inferred {
		if key := siblingPath(r.Dir, r.labelFile); variants[r.Dir] > 1 {
			workspaces[key] = lists.Union(workspaces[key], []string{r.Workspace})
		}
	}
	for _, r := range inferred {
		shown := workspaces[siblingPath(r.Dir, r.labelFile)]
		if variants[r.Dir] > 1 || len(shown) != 1 || shown[0] == "" || v.separatesItself(r) {
			continue
		}
		r.Workspace = shown[0]
		r.workspaceInferred = true
		r.guess("workspace")
		if err := v.layout.scanRoot(r); err != nil {
			return err
		}
	}
	return nil
}

// separatesItself reports whether a root's directory, backend files or state already name its variant.
func (v *variantFinder) separatesItself(r *Root) bool {
	namesLabel := func(text string) bool { return replaceWord(text, r.label, "") != text }
	return v.layout.envOfPath(r.Dir) != "" || slices.ContainsFunc(r.BackendFiles, namesLabel) || slices.ContainsFunc(strings.Fields(r.outline.State.Shown()), namesLabel)
}
