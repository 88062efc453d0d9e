package project

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
)

// RootRule declares a root for each path that it matches and each item that it repeats over.
type RootRule struct {
	field   string // such as terraform.rules[0]
	node    *Node
	text    string // equal for rules with equal settings
	match   pathPattern
	each    []repetition
	exclude []string
}

// repetition is one entry of a root rule's "each": the items to declare a root for, or a file that lists them.
type repetition struct {
	name  string
	items *Node
	file  *Node
	field string
}

// Origin says which root rule declares a root. It is zero for an explicit root.
type Origin struct {
	// Rule is the root rule's field, such as terraform.rules[0].
	Rule string `json:"rule"`
	// Path is what the root rule matched, relative to the project. It is empty if that has no "match".
	Path string `json:"path,omitempty"`
	// Text is a serialised form of the root rule, which is equal for root rules with equal settings.
	Text string `json:"-"`
}

var ruleFields = []string{"match", "each", "exclude", "name"}

func (r *reader) rootRule(n *Node, field string) (RootRule, bool) {
	before := len(r.problems)
	o, ok := r.object(n, field, false, slices.Concat(ruleFields, rootFields)...)
	if !ok {
		return RootRule{}, false
	}
	rule := RootRule{field: field, node: n, exclude: o.words("exclude", badGlob), each: r.repetitions(o)}
	if value, err := n.ToValue(); err == nil {
		rule.text = value.String()
	}
	switch match := o.text("match"); {
	case match != "":
		var err error
		rule.match, err = parsePathPattern(strings.TrimSuffix(strings.TrimPrefix(match, "./"), "/"))
		if err != nil {
			o.fail("match", err.Error(), "%q is not allowed", match)
		}
	case !o.has("each"):
		o.required("match", `add a path pattern such as "envs/{env}/{app}", or "each"`)
	case !o.has("match"):
		o.required("dir", `name the directory, or add "match"`)
	}
	o.text("name")
	if len(r.problems) == before {
		r.checkPlaceholders(o, rule)
	}
	return rule, len(r.problems) == before
}

var partName = regexp.MustCompile(`^[A-Za-z_]\w*$`)

func (r *reader) repetitions(rule object) (all []repetition) {
	const example = `write a list, or {"file": "tenants.json", "field": "tenants"}`
	each := rule.node.Get("each")
	if each != nil && (each.Kind != Object || len(each.Fields) == 0) {
		rule.fail("each", `write {"region": ["eu", "us"]}`, "must be an object with a field for each placeholder")
	}
	if each == nil {
		return nil
	}
	for _, f := range each.Fields {
		field := rule.field("each." + f.Name)
		switch {
		case !partName.MatchString(f.Name):
			r.fail(f.Line, field, "use letters, digits and underscores", "%q is not allowed as a placeholder", f.Name)
		case f.Value.Kind == Array:
			all = append(all, repetition{name: f.Name, items: f.Value})
		case f.Value.Kind == Object:
			o, _ := r.object(f.Value, field, false, "file", "field")
			if o.required("file", example) != nil && o.text("file") != "" {
				all = append(all, repetition{name: f.Name, file: f.Value.Get("file"), field: o.text("field")})
			}
		default:
			r.fail(f.Line, field, example, "must be a list or an object, not %s", f.Value.Kind)
		}
	}
	return all
}

// placeholder matches {name}. It also matches a shell's ${NAME} and the escape {{name}}, so that callers can skip
// those.
var placeholder = regexp.MustCompile(`\$\{[^{}]*\}|\{\{[A-Za-z_][\w.-]*\}\}|\{([A-Za-z_][\w.-]*)\}`)

// checkPlaceholders checks a root rule's placeholders before any path is matched, so that a mistake is reported even if
// nothing matches yet.
func (r *reader) checkPlaceholders(o object, rule RootRule) {
	known := rule.match.parts()
	check := func(field string, n *Node) {
		n.eachText(func(text *Node) {
			for _, m := range placeholder.FindAllStringSubmatch(text.Text, -1) {
				name, _, _ := strings.Cut(m[1], ".")
				switch {
				case field != "hooks" && m[0][0] == '$' && slices.Contains(known, m[0][2:len(m[0])-1]):
					r.fail(text.Line, o.field(field), fmt.Sprintf("write %s, or ${%[1]s} for this very text", m[0][1:]), "%s is not a placeholder", m[0])
				case name == "":
				case field == "hooks" && slices.Contains(known, name):
					r.fail(text.Line, o.field(field), `pass it in "envVars"`, "%s would put a file's name into a shell command", m[0])
				case field != "hooks" && !slices.Contains(known, name):
					r.fail(text.Line, o.field(field), r.instead(name, known, `name it in "match" or "each"`), "%s is not a placeholder of this rule", m[0])
				}
			}
		})
	}
	for _, each := range rule.each {
		check("each."+each.name, each.file)
		if slices.Contains(known, each.name) {
			o.fail("each", "rename one of them", `{%s} is also a part of "match"`, each.name)
		}
		known = append(known, each.name)
	}
	for _, f := range o.node.Fields {
		if f.Name == "name" || slices.Contains(rootFields, f.Name) {
			check(f.Name, f.Value)
		}
	}
}

// eachText visits the strings at or below n, which may be nil.
func (n *Node) eachText(visit func(*Node)) {
	if n == nil {
		return
	}
	if n.Kind == String {
		visit(n)
	}
	for _, item := range n.Items {
		item.eachText(visit)
	}
	for _, f := range n.Fields {
		f.Value.eachText(visit)
	}
}

// Field names the root's entry, or its root rule, in a message.
func (root Root) Field() string {
	if root.Origin.Rule != "" {
		return root.Origin.Rule
	}
	return "terraform.roots." + root.Name
}

// describe names a root and where it comes from.
func (root Root) describe() string {
	if root.Origin.Path != "" {
		return fmt.Sprintf("%s for %s", root.Field(), root.Origin.Path)
	}
	return root.Field()
}

// terraform returns the config's terraform block, or an empty one.
func (p Project) terraform() *Terraform {
	if p.Config == nil || p.Config.Terraform == nil {
		return &Terraform{}
	}
	return p.Config.Terraform
}

// HasRootRules reports whether the project has root rules.
func (p Project) HasRootRules() bool { return len(p.terraform().Rules) > 0 }

// RootRuleWarnings describes the root rules that declare no root, or some of whose roots are replaced.
func (p Project) RootRuleWarnings() []string {
	return cmp.Or(p.terraform().Expansion, &Expansion{}).warnings
}

// own converts a path in the workspace to one relative to the project, and reports whether it is inside.
func (p Project) own(file string) (string, bool) {
	if p.Dir == "." || p.Dir == "" {
		return file, true
	}
	if file == p.Dir {
		return ".", true
	}
	return strings.CutPrefix(file, p.Dir+"/")
}

// Excludes reports whether terraform.exclude matches a directory, which is relative to the workspace.
func (p Project) Excludes(dir string) bool {
	dir, inside := p.own(dir)
	t := p.terraform()
	return !inside || excludes(t.Exclude, dir) || slices.ContainsFunc(t.Rules, func(r RootRule) bool { return excludes(r.exclude, dir) })
}

// excludes reports whether a glob matches name or one of its parent directories.
func excludes(globs []string, name string) bool {
	return slices.ContainsFunc(globs, func(glob string) bool { return MatchGlob(path.Join(glob, "**"), name) })
}

var configName = regexp.MustCompile(`(\.(tf|tofu)(\.json)?|(^|/)terragrunt\.hcl)$`)

// RulesRead reports whether changing a file of the workspace can change which roots the root rules declare, or their
// settings. It is false for a file that merely adds a match, because that is an input of its root.
func (p Project) RulesRead(file string) bool {
	t := p.terraform()
	if t.Expansion == nil {
		return false
	}
	name, inside := p.own(file)
	_, isSubmodule := t.Expansion.tree.Dirs[name]
	if file == ".gitmodules" || t.Expansion.sources[file] || inside && (isSubmodule || path.Base(name) == "terragrunt.stack.hcl") {
		return true
	}
	if t.Expansion.decideModules[path.Dir(file)] && configName.MatchString(file) {
		return true
	}
	for source := range t.Expansion.sources {
		if strings.HasPrefix(source, file+"/") { // a submodule
			return true
		}
	}
	return inside && !excludes(t.Exclude, name) && slices.ContainsFunc(t.Rules, func(r RootRule) bool {
		_, matchesFile := r.match.match(segmentsOf(name))
		_, matchesDir := r.match.match(segmentsOf(path.Dir(name)))
		return matchesFile && r.match.namesFiles() && !t.Expansion.tree.Files[name] ||
			matchesDir && r.match != nil && configName.MatchString(name) && !t.Expansion.tree.Dirs[path.Dir(name)]
	})
}

// RulesDropped reports whether a root that the project before has, and p lacks, may be missing only because of the root
// rules (the patterns that declare roots). They may have been edited, or now take its directory for a module.
func (p Project) RulesDropped(before Project, root string) bool {
	was, now := before.terraform(), p.terraform()
	has := func(t *Terraform, text string) bool {
		return slices.ContainsFunc(t.Rules, func(r RootRule) bool { return r.text == text })
	}
	addsRule := slices.ContainsFunc(now.Rules, func(r RootRule) bool { return !has(was, r.text) })
	switch old := before.Roots[root]; {
	case old.Origin.Rule == "": // an explicit root, which a new rule may replace
		return addsRule
	case !has(now, old.Origin.Text), p.ModuleUser(path.Join(before.Dir, old.Dir)) != "":
		return true
	default: // excluded, or replaced by another rule or an explicit root
		return cmp.Or(now.Expansion, &Expansion{}).passedOver[old.Name] || excludes(now.Exclude, old.Dir) || excludes(now.Exclude, old.Origin.Path)
	}
}

// LostItem reports whether a root would no longer be declared if its root rule read the files of its "each" lists with
// parse, which reads another commit. It returns false if those files do not load.
func (p Project) LostItem(root string, parse func(file string) (*Node, error)) bool {
	t, origin := p.terraform(), p.Roots[root].Origin
	i := slices.IndexFunc(t.Rules, func(r RootRule) bool { return r.field == origin.Rule })
	if i < 0 || len(t.Rules[i].each) == 0 {
		return false
	}
	tree := Tree{Files: map[string]bool{}, Dirs: map[string]bool{origin.Path: t.Expansion.tree.Dirs[origin.Path]}, Parse: parse}
	if t.Expansion.tree.Files[origin.Path] {
		tree.Files[origin.Path] = true
	}
	again := &Config{File: p.Config.File, Terraform: &Terraform{Binary: t.Binary, Rules: t.Rules[i : i+1], Roots: map[string]Root{}}}
	return again.Expand(p.Dir, tree, nil) == nil && again.Terraform.Roots[root].Name == ""
}
