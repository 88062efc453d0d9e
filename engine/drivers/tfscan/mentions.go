package tfscan

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
	"github.com/chant-bot/chant/engine/project"
)

// usage says how a configuration uses a text.
type usage int

const (
	asFragment usage = iota // an operand of something that is not modelled
	asArgument              // the value of an argument: a path, a command or anything else
	asPath                  // certainly a path
)

const maxPath = 4096

func isRelative(s string) bool {
	return strings.HasPrefix(s+"/", "./") || strings.HasPrefix(s+"/", "../")
}

// locate makes a path relative to the checkout. Other absolute paths end up outside it.
func locate(dir, name string) string {
	if rest, ok := strings.CutPrefix(name, checkoutDir); ok {
		return path.Join(".", rest)
	}
	if path.IsAbs(name) {
		return ".."
	}
	return path.Join(dir, name)
}

// addText adds the paths in a text that the module in dir uses.
func (in *Inputs) addText(s string, use usage, dir string) {
	if s == "" || s == "." && use == asFragment { // "." alone is a separator, not a path
		return
	}
	known := s[:strings.IndexAny(s+wild, markers)]
	name := known
	if known != s {
		name = path.Dir(known + "x")
	}
	likelyPath := use == asPath || isRelative(known) || strings.HasPrefix(known, checkoutDir)
	switch file := locate(in.rootDir, name); {
	case len(name) > maxPath:
	case known == s && (likelyPath || isDoc(file) || in.tree.exists(file)):
		in.require(file, withDocs)
	case known != s && (likelyPath || name != "." && in.tree.exists(file)):
		in.add(file, reachOf(s))
	}
	if use == asPath && !strings.Contains(s[len(known):], "../") {
		return
	}
	if known == s && likelyPath && !onlyPath.MatchString(s) && in.tree.exists(locate(in.rootDir, s)) {
		return // one path, which its spaces do not divide
	}
	for _, m := range findMentions(in.withoutOwnPath(s)) {
		m.maybePartial = m.maybePartial || use == asFragment
		in.addMention(m, in.rootDir, dir)
	}
}

// withoutOwnPath replaces the root's absolute path in s with a relative one, if the path has a character at which the
// search for paths would cut it.
func (in *Inputs) withoutOwnPath(s string) string {
	for dir := in.rootDir; strings.Contains(s, checkoutDir) && !onlyPath.MatchString(dir); dir = path.Dir(dir) {
		s = strings.ReplaceAll(s, checkoutDir+"/"+dir, relative(in.rootDir, dir)+"/.")
	}
	return s
}

// reachOf says whether a partly known path may match documentation files. It cannot if it ends in another kind of
// extension.
func reachOf(pattern string) reach {
	end := pattern[strings.LastIndexAny(pattern, markers)+1:]
	if ext := path.Ext(end); ext != "" && !isDoc("README"+ext) && !HasLayout(end) { // see ReadsAsData
		return withoutDocs
	}
	return withDocs
}

// mention is a path, inside a longer text, that leaves its directory.
type mention struct {
	name string
	// partial means that an expression or a glob follows name. maybePartial means so
	// unless a file of that name exists.
	partial, maybePartial bool
}

var (
	pathToken = regexp.MustCompile(`([\pL\pN_.@+/-]+)([^\s"'();,<>|&\]}]?)`)
	onlyPath  = regexp.MustCompile(`^[\pL\pN_.@+/-]*$`)
	sampleDir = regexp.MustCompile(`/(examples?|samples?|tests?)/`)
)

func findMentions(s string) []mention {
	if !strings.Contains(s, "../") && !strings.Contains(s, checkoutDir) {
		return nil
	}
	var found []mention
	for _, match := range pathToken.FindAllStringSubmatch(s, -1) {
		token, next := match[1], match[2]
		m := mention{name: token, partial: strings.ContainsAny(next, markers+"$%*?[{"), maybePartial: next != ""}
		switch up := strings.Index(token, "../"); {
		case len(token) > maxPath:
		case strings.HasPrefix(token, checkoutDir), up == 0:
			found = append(found, m)
		case up > 0: // what comes before may be a directory or, as in $DIR/../x, a variable
			found = append(found, m, mention{token[up:], m.partial, m.maybePartial})
		}
	}
	return found
}

// addMention adds a path relative to each directory that it may be meant from.
func (in *Inputs) addMention(m mention, dirs ...string) {
	exists := slices.ContainsFunc(dirs, func(dir string) bool { return in.tree.exists(locate(dir, m.name)) })
	for _, dir := range dirs {
		if m.partial || m.maybePartial && !exists {
			in.add(locate(dir, path.Dir(m.name+"x")), withoutDocs)
		} else {
			in.add(locate(dir, m.name), withDocs)
		}
	}
}

// search adds the paths that a script, a template or a data file below top mentions.
func (in *Inputs) search(top, file string) {
	// Terraform did not load this file, so only another program could. That includes hidden files.
	unused := !in.runsPrograms && (tffiles.IsConfig("_"+path.Base(file)) || path.Ext(file) == ".tfvars" || isSampleScript(top, file))
	if in.parsed[file] || top != file && (unused || isDoc(file) || project.IsDeclaration(file)) {
		return
	}
	dir := path.Dir(file)
	if top == file {
		top = dir
		in.scripts[dir] += in.tree.code(file)
		entries := in.tree.list(dir)
		for _, name := range slices.Sorted(maps.Keys(entries)) {
			if sibling := path.Join(dir, name); !entries[name].IsDir() && in.namedByScript(sibling) {
				in.add(sibling, withDocs)
			}
		}
	}
	for _, m := range in.tree.mentionsIn(file) {
		in.addMention(m, dir, top, in.rootDir)
	}
}

// isSampleScript reports whether a file is a script among the examples or tests below top.
func isSampleScript(top, file string) bool {
	return slices.Contains([]string{".sh", ".bash", ".py", ".ps1", ".go", ".js", ".rb"}, path.Ext(file)) && sampleDir.MatchString("/"+relative(top, file))
}

func (in *Inputs) namedByScript(file string) bool {
	return len(in.scripts) > 0 && strings.Contains(in.scripts[path.Dir(file)], path.Base(file))
}

// addUnparsed searches configuration as text, and assumes the most about what it does. It
// may be written for a newer Terraform.
func (in *Inputs) addUnparsed(file string) {
	in.runsPrograms = true
	for _, m := range in.tree.mentionsIn(file) {
		m.maybePartial = true
		in.addMention(m, path.Dir(file), in.rootDir)
	}
}

func (t *Tree) mentionsIn(file string) []mention {
	t.note(readText, file)
	found, cached := t.mentions[file]
	if !cached {
		for line := range strings.Lines(t.code(file)) {
			found = append(found, findMentions(strings.ReplaceAll(line, `\/`, "/"))...)
		}
		t.mentions[file] = found
	}
	return found
}

// code returns a text file without its comment lines. A template evaluates expressions
// in those too.
func (t *Tree) code(file string) string {
	var b strings.Builder
	for line := range strings.Lines(string(t.text(file))) {
		s := strings.TrimSpace(line)
		comment := strings.HasPrefix(s, "# ") || strings.HasPrefix(s, "##") || strings.HasPrefix(s, "// ")
		if !comment || strings.Contains(s, "${") || strings.Contains(s, "%{") {
			b.WriteString(line)
		}
	}
	return b.String()
}
