package project

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// MaxRoots limits the roots of a project that has root rules.
const MaxRoots = 20_000

// maxExpanded limits the total bytes of the entries that root rules generate, and so their time and memory.
const maxExpanded = 128 << 20

// Tree is the file tree that root rules are matched against. Its paths are relative to the project.
type Tree struct {
	Files map[string]bool
	// Dirs is true for a directory with Terraform files or a Terragrunt unit, and for one that a Terragrunt stack
	// generates.
	Dirs map[string]bool
	// Sources are the files of the workspace that decide what its Terragrunt stacks generate.
	Sources []string
	// Parse decodes a file of the workspace. It returns nil if there is none.
	Parse func(file string) (*Node, error)
	// Modules finds the matched directories that are modules and not roots. It may be nil.
	Modules ModuleFinder
}

// Expansion is what Expand found besides the roots.
type Expansion struct {
	tree       Tree
	sources    map[string]bool
	lists      map[string][]string // by root, the files that its rule repeats over
	passedOver map[string]bool     // names of roots that something else replaces
	warnings   []string
	// modules maps each matched directory that is a module to a directory that uses it. decideModules has both the keys
	// and the values of that map.
	modules       map[string]string
	decideModules map[string]bool
}

// Reaches reports whether a root rule can match at or below a directory of the project.
func (t *Terraform) Reaches(dir string) bool {
	names := segmentsOf(dir)
	return !excludes(t.Exclude, dir) && slices.ContainsFunc(t.Rules, func(r RootRule) bool {
		return r.match != nil && r.match.reaches(names) && !excludes(r.exclude, dir)
	})
}

// expander is the state of one call of Expand.
type expander struct {
	*reader
	*Terraform
	dir      string
	explicit map[string][]Root // by directory
	// earlier has the roots that root rules have declared so far, by matched path and directory.
	earlier map[[2]string][]Root
	parsed  map[string]*Node
	matched map[string][]instance // by rule, from findModules
	tokens  map[*Node][][]int     // where the placeholders of a string are
	// tried counts the combinations of paths and items. own and shadowed count the current root rule's declared and
	// replaced roots.
	tried, own, shadowed int
	expanded             int           // bytes
	dropped              []droppedRoot // of the present rule
}

// Expand adds the roots that the root rules declare to c. dir is the project's directory. components may declare
// further explicit roots. The error is Problems, or one from tree.Parse or tree.Modules.
func (c *Config) Expand(dir string, tree Tree, components []*Component) error {
	t := c.Terraform
	x := &expander{
		reader: &reader{code: CodeConfigInvalid, file: c.File}, Terraform: t, dir: dir,
		explicit: map[string][]Root{}, earlier: map[[2]string][]Root{}, parsed: map[string]*Node{}, tokens: map[*Node][][]int{},
		matched: map[string][]instance{},
	}
	t.Expansion = &Expansion{tree: tree, sources: map[string]bool{}, lists: map[string][]string{}, passedOver: map[string]bool{}, decideModules: map[string]bool{}}
	for _, file := range tree.Sources {
		t.Expansion.sources[file] = true
	}
	explicit := explicitRoots(c, components)
	for _, name := range slices.Sorted(maps.Keys(explicit)) {
		root := explicit[name]
		x.explicit[root.Dir] = append(x.explicit[root.Dir], root)
	}
	if err := x.findModules(); err != nil {
		return err
	}
	for _, rule := range t.Rules {
		if err := x.expandRule(rule); err != nil {
			return err
		}
	}
	return x.problems.Err()
}

// instance is one match of a root rule, with one item from each of its "each" lists.
type instance struct {
	path, dir string
	names     []string // of values, in order
	values    map[string]binding
	lists     []string // the files that its items are from
}

// binding is the value of a placeholder. If "each" repeats over an object, text is the item's key.
type binding struct {
	text  string
	value *Node
}

func (in instance) with(name string, b binding) instance {
	in.names, in.values = append(slices.Clip(in.names), name), maps.Clone(in.values)
	in.values[name] = b
	return in
}

func (x *expander) expandRule(rule RootRule) error {
	x.own, x.shadowed = 0, 0
	x.dropped = nil
	matches, known := x.matched[rule.field]
	if !known {
		matches = x.matches(rule)
	}
	for _, in := range matches {
		if x.isModule(rule, in) {
			continue
		}
		if err := x.repeat(rule, in, rule.each); err != nil || len(x.problems) > 0 {
			return err // the other matches would repeat the problem
		}
	}
	if warning := x.warning(); warning != "" && len(x.problems) == 0 {
		x.Expansion.warnings = append(x.Expansion.warnings, fmt.Sprintf("%s:%d: %s %s", x.file, rule.node.Line, rule.field, warning))
	}
	return nil
}

// matches returns the matches of a root rule in path order. Paths that give the wildcards equal values are one match.
func (x *expander) matches(rule RootRule) []instance {
	if rule.match == nil {
		return []instance{{values: map[string]binding{}}}
	}
	var all []instance
	tree, parts, seen := x.Expansion.tree, rule.match.parts(), map[string]bool{}
	paths := slices.DeleteFunc(slices.Collect(maps.Keys(tree.Dirs)), func(dir string) bool { return !tree.Dirs[dir] })
	if rule.match.namesFiles() {
		paths = slices.AppendSeq(paths, maps.Keys(tree.Files))
	}
	slices.Sort(paths)
	for _, name := range paths {
		values, ok := rule.match.match(segmentsOf(name))
		if !ok || excludes(x.Exclude, name) || excludes(rule.exclude, name) {
			continue
		}
		in := instance{path: name, dir: name, names: parts, values: map[string]binding{}}
		if tree.Files[name] {
			in.dir = path.Dir(name)
		}
		for part, text := range values {
			in.values[part] = binding{text: text}
		}
		if key := keyOf(values) + in.dir; !seen[key] {
			seen[key], all = true, append(all, in)
		}
	}
	return all
}

// repeat adds a root for each combination of the remaining repetitions.
func (x *expander) repeat(rule RootRule, in instance, rest []repetition) error {
	if len(rest) == 0 {
		x.add(rule, in)
		return nil
	}
	items, err := x.itemsOf(rule, in, rest[0])
	if len(items) > 0 && rest[0].items == nil {
		in.lists = append(slices.Clip(in.lists), path.Join(x.dir, x.fill(rule, in, rest[0].file).Text))
	}
	for i := 0; i < len(items) && err == nil && len(x.problems) == 0; i++ {
		err = x.repeat(rule, in.with(rest[0].name, items[i]), rest[1:])
	}
	return err
}

func (x *expander) itemsOf(rule RootRule, in instance, each repetition) (items []binding, err error) {
	list := each.items
	if list == nil {
		if list, err = x.listIn(rule, in, each); list == nil {
			return nil, err
		}
	}
	for _, item := range list.Items {
		items = append(items, binding{scalarText(item), item})
	}
	for _, f := range list.Fields {
		items = append(items, binding{f.Name, f.Value})
	}
	if len(items) == 0 { // an empty list declares nothing, but counts towards the limit
		x.count(rule)
	}
	return items, nil
}

// listIn returns the items of one entry of "each", or nil after recording a problem.
func (x *expander) listIn(rule RootRule, in instance, each repetition) (*Node, error) {
	field, line := rule.field+".each."+each.name, each.file.Line
	name := x.fill(rule, in, each.file).Text
	file := path.Join(x.dir, name)
	if badDir(name, true) != "" || escapes(file) {
		x.fail(line, field, "name a committed file, relative to this one", "%q is outside the repository", name)
		return nil, nil
	}
	x.Expansion.sources[file] = true
	if x.parsed[file] == nil {
		n, err := x.Expansion.tree.Parse(file)
		if problems, invalid := errors.AsType[Problems](err); invalid {
			x.fail(line, field, "", "%v", problems)
			return nil, nil
		} else if err != nil {
			return nil, err
		}
		x.parsed[file] = n
	}
	list := x.parsed[file].at(each.field)
	switch {
	case x.parsed[file] == nil:
		x.fail(line, field, "commit it, or correct the path", "%q does not exist", file)
	case list == nil:
		x.fail(line, field, `correct "field", or exclude the path`, "%s has no field %q", file, each.field)
	case list.Kind != Array && list.Kind != Object:
		x.fail(line, field, `name a list or an object with "field"`, "%s:%d is %s", file, list.Line, list.Kind)
	default:
		return list, nil
	}
	return nil, nil
}

// at follows a dot path. n may be nil.
func (n *Node) at(field string) *Node {
	for name := range strings.SplitSeq(field, ".") {
		if name != "" {
			n = n.Get(name)
		}
	}
	return n
}

// scalarText returns the text of a scalar, or "" for a list, an object or null.
func scalarText(n *Node) string {
	if n.Kind == Bool {
		return fmt.Sprint(n.Bool)
	}
	return n.Text
}

func (x *expander) count(rule RootRule) bool {
	if x.tried++; x.tried > MaxRoots {
		x.fail(rule.node.Line, rule.field, "narrow it, or split the repository into workspace members", "brings the project to more than %d roots", MaxRoots)
	}
	return x.tried <= MaxRoots
}

func (x *expander) spend(rule RootRule, bytes int) bool {
	x.expanded += bytes
	if x.expanded > maxExpanded && len(x.problems) == 0 {
		x.fail(rule.node.Line, rule.field, "shorten its values or its lists", "brings the roots of the rules, written out, over the limit of %d MiB", maxExpanded>>20)
	}
	return x.expanded <= maxExpanded
}

func (x *expander) spendOn(rule RootRule, n *Node) bool {
	const perValue = 64
	fits := x.spend(rule, perValue+len(n.Text))
	for _, item := range n.Items {
		fits = fits && x.spendOn(rule, item)
	}
	for _, f := range n.Fields {
		fits = fits && x.spend(rule, len(f.Name)) && x.spendOn(rule, f.Value)
	}
	return fits
}

// add declares the root of an instance, unless an explicit root or one of an earlier root rule replaces it.
func (x *expander) add(rule RootRule, in instance) {
	entry := x.entry(rule, in)
	if len(x.problems) > 0 || !x.spendOn(rule, entry) {
		return
	}
	root, _ := x.root(Field{Name: x.name(rule, in, entry), Line: rule.node.Line, Value: entry}, rule.field, x.Binary)
	root.Origin = Origin{Rule: rule.field, Path: in.path, Text: rule.text}
	if len(in.lists) > 0 {
		x.Expansion.lists[root.Name] = append(x.Expansion.lists[root.Name], in.lists...)
	}
	for i := range x.problems {
		if in.path != "" {
			x.problems[i].Message += " (for " + clip(in.path) + ")"
		}
	}
	if len(x.problems) > 0 || excludes(x.Exclude, root.Dir) || excludes(rule.exclude, root.Dir) {
		return
	}
	at, repeated := [2]string{in.path, root.Dir}, len(rule.each) > 0
	others := x.earlier[at]
	if i := slices.IndexFunc(others, func(r Root) bool { return r.Origin.Rule == rule.field }); i >= 0 {
		others = others[:i]
	}
	if in.path != "" && slices.ContainsFunc(others, func(r Root) bool { return !repeated || r.replaces(root, true) }) {
		x.passOver(root, slices.Concat(others, x.explicit[root.Dir]))
		x.shadowed++
		return
	}
	if x.own++; rule.field != x.Rules[len(x.Rules)-1].field {
		x.earlier[at] = append(x.earlier[at], root)
	}
	switch other, taken := x.Roots[root.Name]; {
	case !x.count(rule):
	case slices.ContainsFunc(x.explicit[root.Dir], func(e Root) bool { return e.replaces(root, repeated) }):
		x.passOver(root, x.explicit[root.Dir])
	case taken:
		x.fail(rule.node.Line, rule.field, `use more placeholders in "name", or exclude one path`, "%s and %s are both named %q", other.describe(), root.describe(), root.Name)
	default:
		x.Roots[root.Name] = root
	}
}

// replaces reports whether a root takes the place of one that a root rule declares in the same directory.
func (root Root) replaces(other Root, repeated bool) bool {
	usesMatch := func(r Root) bool {
		return slices.ContainsFunc(slices.Concat(r.VarFiles, r.BackendFiles), func(file string) bool { return path.Join(r.Dir, file) == other.Origin.Path })
	}
	switch {
	case root.Name == other.Name || root.sameStateSettings(other):
		return true
	case repeated:
		return false
	case usesMatch(other):
		return usesMatch(root)
	}
	return other.Origin.Path == other.Dir || path.Dir(other.Origin.Path) == other.Dir && configName.MatchString(other.Origin.Path)
}

// entry returns an instance's root as if it were written in terraform.roots.
func (x *expander) entry(rule RootRule, in instance) *Node {
	n := rule.node
	entry := &Node{File: n.File, Line: n.Line, Kind: Object}
	if n.Get("dir") == nil {
		entry.Fields = append(entry.Fields, Field{"dir", n.Line, &Node{File: n.File, Line: n.Line, Kind: String, Text: in.dir}})
	}
	for _, f := range n.Fields {
		switch f.Name {
		case "match", "each", "exclude", "name":
			continue
		case "hooks":
		case "order", "parallelism":
			f.Value = asNumber(x.fill(rule, in, f.Value))
		case "vars":
			f.Value = x.fillValues(rule, in, f.Value)
		default:
			f.Value = x.fill(rule, in, f.Value)
		}
		entry.Fields = append(entry.Fields, f)
	}
	for _, files := range []string{"varFiles", "backendFiles"} {
		entry.Get(files).eachText(func(file *Node) {
			if fromTop, ok := strings.CutPrefix(file.Text, "/"); ok {
				file.Text = relativePath(entry.Get("dir").Text, fromTop)
			}
		})
	}
	return entry
}

// relativePath returns the path from dir to file. Both must be relative to the same directory.
func relativePath(dir, file string) string {
	from, to := segmentsOf(path.Clean(dir)), segmentsOf(path.Clean(file))
	for len(from) > 0 && len(to) > 1 && from[0] == to[0] {
		from, to = from[1:], to[1:]
	}
	return strings.Repeat("../", len(from)) + strings.Join(to, "/")
}

// name returns the name of an instance's root. The default joins the environment and then the other placeholders'
// values.
func (x *expander) name(rule RootRule, in instance, entry *Node) string {
	var words []string
	if n := rule.node.Get("name"); n != nil {
		words = []string{x.fill(rule, in, n).Text}
	} else {
		env := cmp.Or(entry.Get("env"), &Node{}).Text
		words = []string{env}
		for _, name := range in.names {
			if b := in.values[name]; b.text != env {
				words = append(words, b.text)
			} else if b.text == "" {
				x.fail(rule.node.Line, rule.field+".name", fmt.Sprintf(`write one such as "{%s.name}"`, name), "is required, because the items of %s are not texts", name)
			}
		}
		if len(in.names) == 0 {
			words = append(words, entry.Get("dir").Text)
		}
	}
	text := strings.ReplaceAll(strings.Join(words, "-"), StackDir, "")
	return strings.Join(strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') }), "-")
}

// mapTexts copies n with other nodes in the place of its strings.
func (n *Node) mapTexts(replace func(*Node) *Node) *Node {
	if n.Kind == String {
		return replace(n)
	}
	out := *n
	out.Items, out.Fields = slices.Clone(n.Items), slices.Clone(n.Fields)
	for i, item := range out.Items {
		out.Items[i] = item.mapTexts(replace)
	}
	for i, f := range out.Fields {
		out.Fields[i].Value = f.Value.mapTexts(replace)
	}
	return &out
}

// lookup returns the value of a placeholder such as tenant.region. It is zero if the item has no such field.
func (in instance) lookup(name string) binding {
	name, field, deeper := strings.Cut(name, ".")
	if !deeper {
		return in.values[name]
	}
	if n := in.values[name].value.at(field); n != nil {
		return binding{scalarText(n), n}
	}
	return binding{}
}

// fill replaces the placeholders in the strings of n.
func (x *expander) fill(rule RootRule, in instance, n *Node) *Node {
	return n.mapTexts(func(text *Node) *Node {
		if _, known := x.tokens[text]; !known {
			x.tokens[text] = placeholder.FindAllStringIndex(text.Text, -1)
		}
		var b strings.Builder
		end := 0
		for _, at := range x.tokens[text] {
			b.WriteString(text.Text[end:at[0]])
			if value := x.valueOf(rule, in, text.Text[at[0]:at[1]], text); x.spend(rule, len(value)) {
				b.WriteString(value)
			}
			end = at[1]
		}
		out := *text
		out.Text = b.String() + text.Text[end:]
		return &out
	})
}

// valueOf returns the text that replaces one match of the placeholder pattern. ${NAME} stays as it is, and {{name}}
// becomes {name}.
func (x *expander) valueOf(rule RootRule, in instance, token string, text *Node) string {
	name := token[1 : len(token)-1]
	switch {
	case token[0] == '$':
		return token
	case name[0] == '{':
		return name
	}
	b := in.lookup(name)
	if b.text == "" && (b.value == nil || b.value.Kind != String) {
		first, _, _ := strings.Cut(name, ".")
		item := cmp.Or(in.values[first].value, text)
		x.fail(text.Line, rule.field, "give every item that field, as a text or a number", "%s has no text for the item at %s:%d", token, item.File, item.Line)
	}
	return b.text
}

// fillValues is like fill, but a string that is just one placeholder for an item's field takes that field's value, with
// its type.
func (x *expander) fillValues(rule RootRule, in instance, n *Node) *Node {
	return n.mapTexts(func(text *Node) *Node {
		if m := placeholder.FindStringSubmatch(text.Text); m != nil && m[0] == text.Text && strings.Contains(m[1], ".") && in.lookup(m[1]).value != nil {
			return in.lookup(m[1]).value
		}
		return x.fill(rule, in, text)
	})
}
