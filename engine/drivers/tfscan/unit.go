package tfscan

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

const unitName = "terragrunt.hcl"

// Unit is what a root's Terragrunt configuration says.
type Unit struct {
	Dir          string // relative to the checkout, without links
	Dependencies []Dependency
	// Includes are the files that its include blocks name.
	Includes []string
	// Binary is terraform_binary, if that names terraform or tofu.
	Binary string
	// Remote says that the module is not in the checkout, so its outputs are not known.
	Remote bool
	// Source is the address of a remote module, and Generated has the paths of generate blocks.
	Source    string
	Generated []string
	// Empty says that the unit certainly declares no resource.
	Empty bool
	// Plain says that Terragrunt only prepares a directory and an environment for its plan.
	Plain bool
	// OpenInputs are the inputs whose values are not in the repository. OnlyInputs says that the outputs of
	// dependencies can reach the module in no other way.
	OpenInputs []string
	OnlyInputs bool
	// OnlyAlone says that an exclude block may leave it out of run --all, but lets it run by itself.
	OnlyAlone bool
	// Protected says that prevent_destroy may be set.
	Protected bool
	// Stack generates the unit, or is nil. Template says that it needs the values of one and has none.
	Stack    *Stack
	Template bool
	// Pinned is the commit of this repository that its source names, or "".
	Pinned string
	// Conditional says that only a scan with Environ can tell whether it would use mock outputs.
	Conditional bool
	// Problem is why the unit cannot be planned safely, or "".
	Problem string
}

// generated returns the stack that generates the unit, or nil. u may be nil.
func (u *Unit) generated() *Stack {
	if u == nil {
		return nil
	}
	return u.Stack
}

// preparing are the settings that have had their effect when Terragrunt calls init.
var preparing = strings.Fields(`include locals inputs feature catalog dependency dependencies generate remote_state prevent_destroy
	terraform source include_in_copy exclude_from_copy copy_terraform_lock_file
	terraform_binary terraform_version_constraint terragrunt_version_constraint
	iam_role iam_assume_role_duration iam_assume_role_session_name iam_web_identity_token`)

// unitScan is the state of scanning one unit.
type unitScan struct {
	*scan

	dir     string
	configs []*unitConfig // the unit's own comes first
	problem string

	copied      stackCopy // zero unless a stack generates dir
	needsValues bool
	conditional bool
	included    []string
}

func (u *unitScan) refuse(format string, args ...any) {
	u.problem = cmp.Or(u.problem, fmt.Sprintf(format, args...))
}

// scanUnit evaluates the Terragrunt configuration of a root. It returns the modules that
// Terragrunt puts together in one directory: own, the source and the generated files.
func (s *scan) scanUnit(root *Root, own *module, stack *Stack) []*module {
	u, modules := &unitScan{scan: s, dir: own.dir}, []*module{own}
	if stack != nil {
		u.copied = stack.copies[u.dir]
		if u.copied.source == "" {
			u.refuse("%s", stack.Problem)
		} else {
			modules = append(modules, s.newModule(s.inputs.require(u.copied.source, withoutDocs)))
		}
	}
	c := u.load(path.Join(u.dir, unitName))
	unit := &Unit{Dir: u.dir, Empty: true, Plain: true, Stack: stack}
	generated := &module{scan: s, dir: u.dir, config: &config{blocks: map[string]*block{}}, values: map[string]value{}, children: map[string][]*module{}}
	var source, inputs, state, exclude, protected, generate value
	for _, m := range c.merged {
		m.exposed()
		inputs = append(inputs, m.setting("inputs")...)
		m.consume(m.setting("inputs"), asArgument)
		for _, t := range m.setting("terraform") {
			unit.Plain = unit.Plain && t.kind == mapTerm
			source = lastSet(source, t.items["source"])
			for _, key := range slices.DeleteFunc(t.keys(), func(key string) bool { return key == "source" }) {
				m.consume(t.items[key], asArgument)
				unit.Plain = unit.Plain && slices.Contains(preparing, key)
			}
		}
		for _, t := range field(m.elements(m.setting("generate")), "contents") {
			generated.addGenerated(t.text)
		}
		for _, t := range field(m.elements(m.setting("generate")), "path") {
			unit.Generated = append(unit.Generated, path.Clean(t.text))
		}
		generate = append(generate, m.setting("generate")...)
		state = lastSet(state, m.setting("remote_state"))
		exclude, protected = lastSet(exclude, m.setting("exclude")), lastSet(protected, m.setting("prevent_destroy"))
		if binary, _ := m.setting("terraform_binary").certain(); path.Base(binary) == "terraform" || path.Base(binary) == "tofu" {
			unit.Binary = path.Base(binary)
		}
		if m.setting("download_dir") != nil {
			u.refuse("download_dir is not supported, because every run has its own checkout; remove it")
		}
		for _, name := range m.unit.top.args.names() {
			unit.Plain = unit.Plain && slices.Contains(preparing, name)
			if name != "locals" {
				markStates(m.setting(name), map[*term]bool{})
			}
		}
	}
	unit.OnlyAlone, unit.Protected = onlyAlone(exclude), mayBeTrue(protected)
	unit.OpenInputs, unit.OnlyInputs = openKeys(inputs)
	unit.OnlyInputs = unit.OnlyInputs && unit.Plain && !slices.ContainsFunc(generate, isOpen)
	generated.config.sort()
	modules = append(append(modules, generated), u.sources(unit, source)...)
	for _, m := range modules {
		m.given = own.given
		unit.Empty = unit.Empty && !unit.Remote && m.config.empty()
		for _, b := range m.config.ofKind("variable") {
			if v := field(inputs, b.name); v != nil && own.given[b.name] == nil {
				own.given[b.name] = v
			}
		}
	}
	root.State = Location{wild, wild, wild}
	if state != nil {
		backend := settings{module: own, config: field(state, "config"), overrides: s.req.Root.BackendConfig}
		backend.noteProfile()
		if found := backend.locations(field(state, "backend"), own.workspace()); len(found) == 1 {
			root.State = found[0]
		}
	} else if i := slices.IndexFunc(modules, func(m *module) bool { return m.config.backend != nil }); i >= 0 {
		root.State = modules[i].backend()
	}
	unit.Dependencies = u.dependencies()
	unit.Conditional, unit.Includes = u.conditional, u.included
	unit.Problem, unit.Template, root.Unit = u.problem, u.needsValues, unit
	return modules
}

func onlyAlone(exclude value) bool {
	return mayBeTrue(field(exclude, "if")) && !mayBeTrue(field(exclude, "no_run")) && slices.ContainsFunc(field(exclude, "actions"), func(list *term) bool {
		return list.kind != listTerm || slices.ContainsFunc(list.keys(), func(key string) bool {
			action, certain := list.items[key].certain()
			return !certain || slices.Contains([]string{"plan", "apply", "all", "all_except_output"}, action)
		})
	})
}

func mayBeTrue(v value) bool {
	s, _ := v.certain()
	return v != nil && s != "false"
}

func lastSet(earlier, later value) value {
	if later != nil {
		return later
	}
	return earlier
}

// field returns an attribute of an object. It is nil if there is none, and unknown if the
// object is.
func field(v value, name string) value {
	var found value
	for _, t := range v {
		if t.kind == textTerm {
			found = append(found, unknown()...)
		}
		found = append(found, t.items[name]...)
	}
	return found
}

// openKeys returns the keys of some maps whose values are not known. listed is false if a key is not known.
func openKeys(all value) (keys []string, listed bool) {
	for _, t := range all {
		if t.kind != mapTerm && t.kind != nullTerm {
			return nil, false
		}
		for _, key := range t.keys() {
			if strings.ContainsAny(key, markers) {
				return nil, false
			}
			if isOpenValue(t.items[key]) && !slices.Contains(keys, key) {
				keys = append(keys, key)
			}
		}
	}
	return keys, true
}

func isOpenValue(v value) bool { return len(v) != 1 || isOpen(v[0]) }

// isOpen reports whether a term has a part that is not known, or that has alternatives.
func isOpen(t *term) bool {
	seen := map[*term]bool{}
	for due := []*term{t}; len(due) > 0; due = due[1:] {
		next := due[0]
		if seen[next] {
			continue
		}
		seen[next] = true
		if next.state != nil || strings.ContainsAny(next.text, markers) {
			return true
		}
		for key, item := range next.items {
			if len(item) != 1 || strings.ContainsAny(key, markers) {
				return true
			}
			due = append(due, item[0])
		}
	}
	return false
}

// markStates finds each dependency that v contains as a whole, and counts all of its outputs as used.
func markStates(v value, seen map[*term]bool) {
	for due := slices.Clone(v); len(due) > 0; {
		t := due[0]
		if due = due[1:]; seen[t] {
			continue
		}
		if seen[t] = true; t.state != nil {
			t.state.all = true
		}
		for _, item := range t.items {
			due = append(due, item...)
		}
	}
}

func (m *module) addGenerated(contents string) {
	body, diags := tffiles.Parse("", []byte(contents))
	if diags.HasErrors() || len(body.(*hclsyntax.Body).Attributes) > 0 { //nolint:forcetypeassert // it always is
		m.consume(text(contents), asArgument)
		return
	}
	m.config.addFile("", body)
}

var remoteSource = regexp.MustCompile(`::|://|^[\w-]+@|^[\w-]+(\.[\w-]+)+/|\?(ref|version)=`)

// sources returns the local modules that terraform.source may name.
func (u *unitScan) sources(unit *Unit, source value) []*module {
	var modules []*module
	for _, t := range source {
		switch {
		case t.kind == nullTerm:
		case remoteSource.MatchString(t.text):
			unit.Remote, unit.Source = true, t.text
			u.pin(unit, t.text)
		case !t.known():
			unit.Remote = true
			known := t.text[:strings.IndexAny(t.text+wild, markers)]
			if known == "" {
				known = checkoutDir + "/"
			}
			u.inputs.add(locate(u.dir, path.Dir(known+"x")), withoutDocs)
		default:
			dir := u.inputs.require(u.copied.original(locate(u.dir, t.text)), withoutDocs)
			if dir == "" {
				u.refuse("terraform.source %q is outside the repository; commit the module, or use a git address", t.text)
			} else if dir != u.copied.original(u.dir) {
				modules = append(modules, u.newModule(dir))
			}
		}
	}
	return modules
}

func relative(from, to string) string {
	rel, err := filepath.Rel(from, to)
	if err != nil {
		return wild
	}
	return filepath.ToSlash(rel)
}
