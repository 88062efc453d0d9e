package project

import (
	"fmt"
	"path"
	"regexp"
	"strings"
)

// ParseConfig reads the terraform block of chant.config.json or .yaml strictly, and ignores other keys. The error is
// Problems.
func ParseConfig(n *Node) (*Config, error) {
	if n == nil {
		return nil, Problems{{Code: CodeConfigInvalid, Message: "the config is empty"}}
	}
	r := &reader{code: CodeConfigInvalid, file: n.File}
	c := &Config{File: n.File}
	if r.is(n, Object, "") {
		r.nearTerraform(n)
		c.Terraform = r.terraform(n.Get("terraform"))
	}
	if err := r.problems.Err(); err != nil {
		return nil, err
	}
	return c, nil
}

// nearTerraform refuses a key that looks like a misspelt "terraform", which would silently drop every root.
func (r *reader) nearTerraform(n *Node) {
	for _, f := range n.Fields {
		if f.Name != "terraform" && editDistance(strings.ToLower(f.Name), "terraform") <= 2 {
			r.fail(f.Line, f.Name, `did you mean "terraform"?`, "unknown field")
		}
	}
}

func (r *reader) terraform(n *Node) *Terraform {
	if n == nil {
		return nil
	}
	o, ok := r.object(n, "terraform", false, "binary", "callModuleType", "compose", "plainRoots", "roots", "abandon", "rules", "exclude")
	if !ok {
		return nil
	}
	t := &Terraform{
		Binary:  o.oneOf("binary", "terraform", "tofu", "choudoufu"),
		Compose: o.oneOf("compose", "auto", "off"),
		Roots:   map[string]Root{},
	}
	t.PlainRoots = o.boolean("plainRoots", false)
	t.CallModuleType = o.text("callModuleType")
	if t.CallModuleType == "all" {
		o.fail("callModuleType", "use local or none", `"all" is not allowed`)
	} else {
		t.CallModuleType = o.oneOf("callModuleType", "local", "none")
	}
	t.Exclude = o.words("exclude", badGlob)
	for i, item := range o.fewer("rules", maxRootRules) {
		if rule, ok := r.rootRule(item, fmt.Sprintf("terraform.rules[%d]", i)); ok {
			t.Rules = append(t.Rules, rule)
		}
	}
	roots := n.Get("roots")
	t.Abandon = o.words("abandon", func(name string) string {
		if roots != nil && roots.Get(name) != nil {
			return "list only removed roots; delete this one from roots or from abandon"
		}
		return badRootName(name)
	})
	if roots == nil || !r.is(roots, Object, "terraform.roots") {
		return t
	}
	for _, f := range roots.Fields {
		if root, ok := r.root(f, "terraform.roots."+f.Name, t.Binary); ok {
			t.Roots[f.Name] = root
		}
	}
	return t
}

const maxRootRules = 200

var rootFields = []string{
	"dir", "workspace", "varFiles", "backendConfig", "delete", "estate", "binary", "version", "watch", "volatile",
	"backendFiles", "dependsOn", "order", "hooks", "env", "vars", "envVars", "guess", "parallelism",
}

func (r *reader) root(f Field, field, binary string) (Root, bool) {
	if next := badRootName(f.Name); next != "" || f.Name == "" {
		r.fail(f.Line, field, next, "root name %q is not allowed", f.Name)
	}
	o, ok := r.object(f.Value, field, false, rootFields...)
	if !ok {
		return Root{}, false
	}
	root := Root{Name: f.Name, File: f.Value.File, Line: f.Line}
	o.required("dir", "write the directory relative to this file")
	if dir := o.text("dir"); dir != "" {
		if next := badDir(dir, true); next != "" {
			o.fail("dir", next, "%q is not allowed", dir)
		}
		root.Dir = path.Clean(dir)
	}
	root.Workspace = o.name("workspace", envPattern, envWords)
	root.VarFiles = o.words("varFiles", badRootFile)
	root.BackendFiles = o.words("backendFiles", badRootFile)
	root.DependsOn = o.words("dependsOn", badDependency(f.Name))
	root.Order = o.rootOrder()
	root.Parallelism = o.rootParallelism()
	root.BackendConfig = r.settings(o, "backendConfig")
	root.Env, root.EnvVars, root.Guess = o.name("env", envPattern, envWords), r.envVars(o), o.words("guess", badGuess)
	if vars := f.Value.Get("vars"); r.is(vars, Object, o.field("vars")) {
		root.Vars = vars
	}
	if o.has("binary") {
		root.Binary = o.oneOf("binary", "terraform", "tofu", "choudoufu")
	}
	root.Version = o.name("version", exactVersion, "an exact version, such as 1.9.8")
	root.Watch = o.words("watch", badWatch)
	root.Volatile = o.words("volatile", badVolatile)
	root.Hooks = r.hooks(o)
	root.Delete, root.Estate = o.text("delete"), o.text("estate")
	if root.Delete != "" {
		o.oneOf("delete", "never", "owned-only", "gated")
	}
	for _, name := range []string{"delete", "estate"} {
		if o.has(name) && binary != "choudoufu" && root.Binary != "choudoufu" {
			o.fail(name, fmt.Sprintf("remove it or set terraform.binary to %q", "choudoufu"), "%s does not support it, so it would have no effect", binary)
		}
	}
	return root, true
}

func badRootFile(file string) string {
	if file == "" {
		return "write a path relative to the root's dir"
	}
	return badDir(file, true)
}

var exactVersion = regexp.MustCompile(`^\d+\.\d+\.\d+(-[0-9A-Za-z.]+)?$`)

// badWatch says what is wrong with a glob in watch, or returns "". It allows a leading "../", because a project may
// read files beside it.
func badWatch(glob string) string {
	for strings.HasPrefix(glob, "../") {
		glob = glob[len("../"):]
	}
	return badGlob(glob)
}

func badVolatile(pattern string) string {
	if !strings.Contains(strings.Trim(pattern, "."), ".") {
		return `name an attribute or an output, such as "aws_s3_bucket.logs.tags" or "output.built_at"`
	}
	return ""
}

// settings reads an optional object of scalars.
func (r *reader) settings(o object, name string) map[string]string {
	n := o.node.Get(name)
	if n == nil || !r.is(n, Object, o.field(name)) {
		return nil
	}
	config := make(map[string]string, len(n.Fields))
	for _, f := range n.Fields {
		switch f.Value.Kind {
		case String, Number:
			config[f.Name] = f.Value.Text
		case Bool:
			config[f.Name] = fmt.Sprint(f.Value.Bool)
		default:
			r.fail(f.Line, o.field(name)+"."+f.Name, "", "must be a string, a number or a boolean, not %s", f.Value.Kind)
		}
	}
	return config
}
