package tfscan

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	"github.com/chant-bot/chant/engine/project"
)

// Inputs are the paths of a checkout that can affect a root's plan or apply.
//
// A path is an input whether or not it exists. So a change that deletes a module or a
// file touches its users, and the base commit need not be scanned as well.
type Inputs struct {
	tree    *Tree
	rootDir string

	paths   map[string]reach
	pending []string // paths that expand has yet to visit
	globs   []string
	// scripts maps a directory to the text of its files that are inputs by name. A file
	// beside them is an input if that text contains its name.
	scripts map[string]string

	files        map[string]bool // the inputs that exist, except the subtree.inert files of inertIn
	inertIn      []string        // directories; see subtree
	parsed       map[string]bool // evaluated, so not searched as text
	outside      map[string]bool
	runsPrograms bool
	// ownVarFiles leaves out the var and backend files in the root's directory that it does not name.
	ownVarFiles bool
}

// reach says which files below a directory are inputs.
type reach int

const (
	withoutDocs reach = iota + 1
	withDocs
)

// settingFiles apply to every directory below their own.
var settingFiles = []string{".terraform-version", ".opentofu-version", ".gitattributes"}

// IsSetting reports whether a file is an input because it configures the tools.
func IsSetting(file string) bool { return slices.Contains(settingFiles, path.Base(file)) }

func newInputs(t *Tree, req Request) *Inputs {
	in := &Inputs{
		tree: t, paths: map[string]reach{}, scripts: map[string]string{},
		files: map[string]bool{}, parsed: map[string]bool{}, outside: map[string]bool{},
	}
	in.rootDir = in.require(path.Join(req.ProjectDir, req.Root.Dir), withoutDocs)
	for _, name := range settingFiles {
		for dir := range ancestors(in.rootDir) {
			file := path.Join(dir, name)
			in.parsed[in.add(file, withoutDocs)] = true
			if t.exists(file) && name != ".gitattributes" { // the nearest version wins
				break
			}
		}
	}
	return in
}

// ancestors yields name and each directory above it, up to ".".
func ancestors(name string) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		for p := name; yield(p) && path.Dir(p) != p; {
			p = path.Dir(p)
		}
	}
}

// add adds a path and the links that lead to it. It returns the path without links, or ""
// if that is outside the checkout.
func (in *Inputs) add(name string, r reach) string {
	target, links := in.tree.resolve(name)
	for _, link := range links {
		in.files[link] = true
	}
	if target != "" && in.paths[target] < r {
		in.paths[target] = r
		in.pending = append(in.pending, target)
	}
	return target
}

// require is add for a path that the root certainly uses. If a link takes the path out of the checkout, it records the
// link for OutsideLinks.
func (in *Inputs) require(name string, r reach) string {
	target := in.add(name, r)
	if target == "" {
		if _, links := in.tree.resolve(name); len(links) > 0 {
			in.outside[links[len(links)-1]] = true
		}
	}
	return target
}

func (in *Inputs) watch(glob string) {
	prefix := glob[:strings.IndexAny(glob+"*", "*?")]
	if prefix == glob {
		in.add(glob, withDocs)
		return
	}
	dir, _ := path.Split(prefix)
	target, links := in.tree.resolve(dir)
	for _, link := range links {
		in.files[link] = true
	}
	glob = path.Join(target, glob[len(dir):], "**")
	in.globs = append(in.globs, glob)
	in.tree.walk(target, func(file string) {
		if project.MatchGlob(glob, file) {
			in.add(file, withDocs)
		}
	})
}

// expand finds the files of every path, and the paths that those files lead to.
func (in *Inputs) expand() {
	for len(in.pending) > 0 {
		top := in.pending[0]
		in.pending = in.pending[1:]
		for _, file := range in.open(top) {
			if !in.reaches(top, file) {
				continue
			}
			in.files[file] = true
			if mode, _ := in.tree.stat(file); mode&fs.ModeSymlink != 0 {
				in.add(file, in.paths[top])
			} else {
				in.search(top, file)
			}
		}
	}
}

// open records the var and backend files below top that lead to no other input (see subtree) as inputs. It returns the
// other files at or below top that may be inputs.
func (in *Inputs) open(top string) []string {
	switch mode, exists := in.tree.stat(top); {
	case !exists:
		return nil
	case !mode.IsDir():
		return []string{top}
	}
	below := in.tree.subtree(top)
	if in.skipsVariants(top) {
		return below.common
	}
	if len(below.inert) > 0 {
		in.inertIn = append(in.inertIn, top)
	}
	return below.active
}

func (in *Inputs) skipsVariants(top string) bool {
	return in.ownVarFiles && top == in.rootDir && in.paths[top] == withoutDocs && !in.runsPrograms
}

// reaches reports whether file, which is at or below top, is an input because top is.
func (in *Inputs) reaches(top, file string) bool {
	r := in.paths[top]
	if r == 0 || in.skipsVariants(top) && IsVariantFile(file) {
		return false
	}
	return top == file || r == withDocs || !project.IsDeclaration(file) && (in.runsPrograms || !isDoc(file))
}

// IsVariantFile reports whether Terraform reads a file only if a flag names it.
func IsVariantFile(file string) bool {
	name := path.Base(file)
	isVars := path.Ext(strings.TrimSuffix(name, ".json")) == ".tfvars"
	return path.Ext(name) == ".tfbackend" || isVars && !slices.Contains(tffiles.VarFiles([]string{name}), name)
}

func isDoc(file string) bool {
	name := strings.ToLower(path.Base(file))
	return slices.Contains([]string{".md", ".markdown", ".mdx", ".rst", ".adoc"}, path.Ext(name)) ||
		slices.Contains([]string{"readme", "license", "notice", "changelog", "codeowners"}, strings.TrimSuffix(name, ".txt"))
}

// Touched reports whether any of the changed paths is an input. Paths are relative to
// the checkout, as git lists them.
func (in *Inputs) Touched(changed []string) bool {
	return slices.ContainsFunc(changed, in.matcher(len(changed)))
}

// Among returns those of the changed paths that are inputs.
func (in *Inputs) Among(changed []string) []string {
	isInput := in.matcher(len(changed))
	return slices.DeleteFunc(slices.Clone(changed), func(file string) bool { return !isInput(file) })
}

// above returns a test for whether an input is at or below a path. For a few questions, an index costs more than it saves.
func (in *Inputs) above(questions int) func(file string) bool {
	if questions < 8 {
		return in.anyBelow
	}
	all := slices.AppendSeq(slices.AppendSeq(slices.Clone(in.globs), maps.Keys(in.paths)), maps.Keys(in.files))
	index := map[string]bool{}
	for _, p := range all {
		for dir := range ancestors(p) {
			if index[dir] {
				break
			}
			index[dir] = true
		}
	}
	return func(file string) bool { return index[file] }
}

// anyBelow reports whether an input is at or below a path.
func (in *Inputs) anyBelow(file string) bool {
	within := func(p string) bool {
		return (len(p) == len(file) || len(p) > len(file) && p[len(file)] == '/') && strings.HasPrefix(p, file)
	}
	for p := range in.paths {
		if within(p) {
			return true
		}
	}
	for p := range in.files {
		if within(p) {
			return true
		}
	}
	return slices.ContainsFunc(in.globs, within)
}

func (in *Inputs) matcher(questions int) func(file string) bool {
	// A submodule or a removed link is listed as one path, above the inputs it affects.
	above := in.above(questions)
	return func(file string) bool {
		for top := range ancestors(file) {
			if in.reaches(top, file) {
				return true
			}
		}
		return above(file) || in.namedByScript(file) ||
			slices.ContainsFunc(in.globs, func(glob string) bool { return project.MatchGlob(glob, file) })
	}
}

// Files lists the inputs that exist, sorted.
func (in *Inputs) Files() []string {
	in.tree.mu.Lock()
	defer in.tree.mu.Unlock()
	files := slices.Collect(maps.Keys(in.files))
	for _, dir := range in.inertIn {
		files = append(files, in.tree.subtree(dir).inert...)
	}
	slices.Sort(files)
	return slices.Compact(files)
}

// Hashes identifies the content of each of Files.
func (in *Inputs) Hashes() (map[string]string, error) {
	files := in.Files()
	in.tree.mu.Lock()
	defer in.tree.mu.Unlock()
	hashes := make(map[string]string, len(files))
	for _, file := range files {
		sum, err := in.tree.hash(file)
		if err != nil {
			return nil, fmt.Errorf("hashing %s: %w", file, err)
		}
		hashes[file] = sum
	}
	return hashes, nil
}

// OutsideLinks lists the links that the root uses and that lead out of the checkout.
func (in *Inputs) OutsideLinks() []string { return slices.Sorted(maps.Keys(in.outside)) }
