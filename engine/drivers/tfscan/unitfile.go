package tfscan

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// unitConfig is a Terragrunt configuration with its includes: a unit's own, or one that
// read_terragrunt_config loads.
type unitConfig struct {
	*unitScan

	file     string
	merged   []*module // the includes, then the file itself; a later one wins
	includes value
	states   map[string]*RemoteState // by dependency
	usesAll  bool                    // the dependency object is used as a whole
}

// unitFile is the Terragrunt part of a module, which then stands for one file.
type unitFile struct {
	*unitConfig

	top       *block
	included  bool
	parentDir string // of the included file, where paths "to include" start
}

// load evaluates a configuration once.
func (u *unitScan) load(file string) *unitConfig {
	for _, c := range u.configs {
		if c.file == file {
			return c
		}
	}
	c := &unitConfig{unitScan: u, file: file, states: map[string]*RemoteState{}, includes: unknown()}
	u.configs = append(u.configs, c)
	own := c.parse(file)
	exposed := &term{kind: mapTerm, items: map[string]value{}}
	c.includes = value{exposed}
	for _, b := range own.config.ofKind("include") {
		name, certain := own.argument(b, "path").certain()
		if !certain {
			u.refuse("chant cannot tell which file an include of %s names; use a path that does not depend on the environment or a command", file)
			continue
		}
		u.included = append(u.included, locate(path.Dir(file), name))
		included := c.parse(locate(path.Dir(file), name))
		own.unit.parentDir = included.unit.parentDir
		if b.name == "" {
			c.includes = included.exposed()
		}
		exposed.items[b.name] = included.exposed()
		if strategy, _ := own.argument(b, "merge_strategy").certain(); strategy != "no_merge" {
			c.merged = append(c.merged, included)
		}
	}
	c.merged = append(c.merged, own)
	return c
}

func (c *unitConfig) parse(file string) *module {
	m := &module{scan: c.scan, dir: path.Dir(c.file), config: &config{blocks: map[string]*block{}}, values: map[string]value{}, children: map[string][]*module{}}
	m.unit = &unitFile{unitConfig: c, top: &block{kind: "file"}, parentDir: path.Dir(file), included: file != c.file}
	file = c.copied.original(file)
	c.inputs.parsed[c.inputs.require(file, withoutDocs)] = true
	body, diags := tffiles.Parse(file, c.tree.text(file))
	if diags.HasErrors() {
		c.inputs.addUnparsed(file)
		c.overLimit = cmp.Or(c.overLimit, tffiles.OverLimit(diags))
		c.refuse("%v; correct the file", diags)
		return m
	}
	m.unit.top.args, _ = argumentsOf(body)
	m.config.addFile(file, body)
	m.config.sort()
	return m
}

// setting evaluates a top-level attribute or block. It is nil if the file has none.
func (m *module) setting(name string) value {
	if m.unit.top.args[name] == nil {
		return nil
	}
	return m.argument(m.unit.top, name)
}

// exposed returns the file's locals, dependencies and settings, as other Terragrunt files see them.
func (m *module) exposed() value {
	locals, dependencies := &term{kind: mapTerm, items: map[string]value{}}, &term{kind: mapTerm, items: map[string]value{}}
	declared := m.config.find("locals", "")
	for _, name := range declared.args.names() {
		locals.items[name] = m.argument(declared, name)
	}
	for _, b := range m.config.ofKind("dependency") {
		dependencies.items[b.name] = m.unit.dependency(b.name)
	}
	all := &term{kind: mapTerm, items: map[string]value{"locals": {locals}, "dependency": {dependencies}}}
	for _, name := range m.unit.top.args.names() {
		if all.items[name] == nil {
			all.items[name] = m.setting(name)
		}
	}
	return value{all}
}

func (c *unitConfig) dependency(name string) value {
	if c.states[name] == nil {
		c.states[name] = &RemoteState{outputs: map[string]bool{}}
	}
	return value{{kind: stateTerm, state: c.states[name]}}
}

// unitReference resolves the names that Terragrunt adds. The value is nil for any other.
func (m *module) unitReference(t hcl.Traversal) (value, hcl.Traversal) {
	switch root := t.RootName(); {
	case root == "values":
		m.unit.needsValues = m.unit.copied.source == "" && !m.tree.exists(path.Join(m.unit.dir, "terragrunt.values.hcl"))
		return m.unit.copied.values, t[1:]
	case root == "include":
		return m.unit.includes, t[1:]
	case root == "dependency" && len(t) > 1:
		name, _ := stepKey(t[1]).certain()
		return m.unit.dependency(name), t[2:]
	case root == "dependency":
		m.unit.usesAll = true
	}
	return nil, nil
}

func inCheckout(name string) value { return text(path.Join(checkoutDir, name)) }

// unitFunction models Terragrunt's functions. It returns nil for any other.
func (m *module) unitFunction(name string, args []value) value {
	switch name {
	case "get_terragrunt_dir":
		return inCheckout(m.dir)
	case "get_original_terragrunt_dir":
		return inCheckout(m.unit.dir)
	case "get_parent_terragrunt_dir":
		return inCheckout(m.unit.parentDir)
	case "get_repo_root":
		return inCheckout(".")
	case "get_path_from_repo_root":
		return text(m.dir)
	case "get_path_to_repo_root":
		return text(relative(m.dir, "."))
	case "path_relative_to_include":
		return text(relative(m.unit.parentDir, m.dir))
	case "path_relative_from_include":
		return text(relative(m.dir, m.unit.parentDir))
	case "find_in_parent_folders":
		return m.findInParents(append(args, text(unitName)), len(args) > 1)
	}
	if len(args) == 0 {
		return nil
	}
	switch name {
	case "get_env":
		return m.getEnv(args)
	case "tobool":
		if v := negate(negate(args[0])); v != nil && m.knowsEnv() {
			return v
		}
	case "read_terragrunt_config":
		return m.readConfig(args[0], slices.Concat(args[1:]...))
	case "run_cmd":
		m.found.Commands = true
		m.consume(slices.Concat(args...), asArgument)
		return unknown()
	case "file", "templatefile", "sops_decrypt_file", "read_tfvars_file", "mark_as_read":
		for _, dir := range []string{m.dir, m.unit.parentDir} { // the base directory depends on the caller
			m.consume(m.mapText(args[0], func(file string) string { return absoluteIn(dir, file) }), asPath)
		}
		if name == "mark_as_read" {
			return args[0]
		}
		if commit := m.commitIn(args[0]); name == "file" && commit != nil {
			return commit
		}
		return m.opaque(args[1:]...)
	}
	return textFunction(name, args)
}

func absoluteIn(dir, name string) string {
	if path.IsAbs(name) || strings.IndexAny(name, markers) == 0 {
		return name
	}
	return checkoutDir + "/" + dir + "/" + name
}

// textFunction evaluates the functions with which units take their own path apart.
func textFunction(name string, args []value) value {
	var a []string
	for _, arg := range args {
		s, ok := arg.certain()
		if !ok {
			return nil
		}
		a = append(a, s)
	}
	switch fmt.Sprint(name, len(a)) {
	case "trimspace1", "chomp1":
		if commitID.MatchString(a[0]) {
			return text(strings.TrimSpace(a[0]))
		}
	case "trimprefix2":
		return text(strings.TrimPrefix(a[0], a[1]))
	case "trimsuffix2":
		return text(strings.TrimSuffix(a[0], a[1]))
	case "replace3":
		if regexp := len(a[1]) > 1 && a[1][0] == '/' && strings.HasSuffix(a[1], "/"); !regexp && len(a[0])+len(a[2]) < maxPath {
			return text(strings.ReplaceAll(a[0], a[1], a[2]))
		}
	case "split2":
		list := &term{kind: listTerm, items: map[string]value{}}
		for i, part := range strings.SplitN(a[1], a[0], maxPath) {
			list.items[strconv.Itoa(i)] = text(part)
		}
		return value{list}
	}
	return nil
}

// findInParents also makes inputs of the places that it tried, since a new file there would win.
func (m *module) findInParents(args []value, hasFallback bool) value {
	var found value
	for _, t := range args[0] {
		if !t.known() {
			m.inputs.add(".", withoutDocs)
			found = append(found, inCheckout(wild+t.text)...)
			continue
		}
		result := inCheckout(t.text) // the result if no parent directory has the file
		if hasFallback {
			result = args[1]
		}
		for dir := range ancestors(path.Dir(m.dir)) {
			name := path.Join(dir, t.text)
			if m.tree.exists(m.unit.copied.original(name)) {
				result = inCheckout(name)
				break
			}
			m.inputs.add(name, withoutDocs)
		}
		found = append(found, result...)
	}
	return m.union(found)
}

// readConfig loads every file that a path may name.
func (m *module) readConfig(paths, fallback value) value {
	var found value
	for _, t := range paths {
		files := []string{locate(m.dir, t.text)}
		if !t.known() {
			files = m.matching(t.text)
		}
		for _, file := range files {
			if m.tree.exists(path.Join(file, unitName)) {
				file = path.Join(file, unitName)
			}
			if !m.tree.exists(m.unit.copied.original(file)) {
				m.inputs.add(file, withoutDocs)
				found = append(found, fallback...)
				continue
			}
			for _, part := range m.unit.load(file).merged {
				found = append(found, part.exposed()...)
			}
		}
	}
	return m.union(found)
}

// matching lists the configuration files that a partly known path may name.
func (m *module) matching(pattern string) []string {
	pattern = strings.ReplaceAll(pattern, fromEnv, wild)
	known, _, _ := strings.Cut(pattern, wild)
	dir := locate(m.dir, path.Dir(known+"x"))
	m.inputs.add(dir, withoutDocs)
	var files []string
	m.tree.walk(dir, func(file string) {
		if path.Ext(file) == ".hcl" && !strings.HasPrefix(path.Base(file), ".") && path.Base(file) != unitName && mayEqual(wild+pattern[len(known):], "/"+file) {
			files = append(files, file)
		}
	})
	if len(files) == 0 && known == "" {
		m.unit.refuse("chant cannot tell which file read_terragrunt_config reads in %s; start its path with a fixed directory", m.unit.file)
	}
	return files
}
