package tfscan

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// Outline is a scan of a directory that may or may not be a root. Its lists are sorted.
type Outline struct {
	*Root

	// Problem names the first of its own files that does not parse.
	Problem string
	// VarProblem names the first of its var files that does not parse.
	VarProblem string
	// Modules are the local modules that it calls at any depth, and a unit's local source.
	Modules []string
	// CallsRemote says that it calls a module that the scan did not read.
	CallsRemote bool
	// Backend is the type of its backend block.
	Backend string
	// BackendLacks are the required settings that the backend does not have.
	BackendLacks []string
	// Configures says that it has a provider block.
	Configures bool
	// Declares says that it has a resource, data source, module or output.
	Declares bool
	// Providers are those of its resources and provider blocks, local modules included.
	Providers []string
	Variables []string
	// Unset are the variables that have neither a default nor a value.
	Unset []string
	// UsesWorkspace says that it reads terraform.workspace, and Workspaces are the keys of
	// the maps that must have the workspace.
	UsesWorkspace bool
	Workspaces    []string
	// Needs is what a plan of the directory needs beyond its files.
	Needs Needs

	unparsedBackend bool
}

// IsConfig reports whether a file is named like Terraform configuration.
func IsConfig(file string) bool { return tffiles.IsConfig(file) }

// Outline scans a directory like Scan, and says what kind of directory it is.
func (t *Tree) Outline(req Request) (*Outline, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	root, s := t.scan(req)
	top := s.modules[0]
	o := &Outline{Root: root, Needs: s.needs()}
	o.unparsedBackend = slices.ContainsFunc(top.config.unparsed, func(file string) bool { return MayHaveBackend(t.text(file)) })
	own := top.config.unparsed
	if unit := path.Join(top.dir, unitName); root.Unit != nil {
		own = append([]string{unit}, own...)
	}
	for _, file := range own {
		o.Problem = cmp.Or(o.Problem, t.syntaxError(file))
	}
	if len(top.unparsedVars) > 0 {
		o.VarProblem = t.syntaxError(top.unparsedVars[0])
	}
	if top.config.backend != nil {
		declared := top.unwrap(top.eval(nil, top.config.backend))
		o.Backend, _ = top.keys(declared).certain()
		o.BackendLacks = settings{module: top, config: top.elements(declared), overrides: req.Root.BackendConfig}.lacks(o.Backend)
	}
	calls := 0
	for _, m := range s.modules {
		calls += len(m.config.ofKind("module"))
		if m != top {
			o.Modules = append(o.Modules, m.dir)
		}
		for _, b := range m.config.order {
			o.addBlock(m, b, m == top)
		}
	}
	o.CallsRemote = calls > len(o.Modules)
	for _, list := range []*[]string{&o.Modules, &o.Providers, &o.Workspaces} {
		slices.Sort(*list)
		*list = slices.Compact(*list)
	}
	return o, t.err
}

// lacks lists the required settings that are missing or empty. It leaves out those that
// usually come from the environment, such as the region of s3 and the conn_str of pg.
func (s settings) lacks(backend string) []string {
	required := map[string]string{
		"s3": "bucket key", "gcs": "bucket", "oss": "bucket", "cos": "bucket", "oci": "bucket namespace",
		"azurerm": "storage_account_name container_name key", "consul": "path", "kubernetes": "secret_suffix",
	}
	return slices.DeleteFunc(strings.Fields(required[backend]), func(name string) bool {
		return !slices.Equal(likely(s.get(name, ""), ""), []string{""})
	})
}

// SyntaxError returns the file, line and kind of a file's first syntax error, or "".
func (t *Tree) SyntaxError(file string) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, ok := t.parse(file); ok {
		return ""
	}
	return t.syntaxError(file)
}

// OnlySettings reports whether a file has arguments and no blocks, as a backend file does.
func (t *Tree) OnlySettings(file string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	body, ok := t.parse(file)
	native, isNative := body.(*hclsyntax.Body)
	return ok && isNative && len(native.Blocks) == 0 && len(native.Attributes) > 0
}

func (t *Tree) syntaxError(file string) string {
	if _, ok := t.parse(file); ok && path.Base(file) == unitName {
		return ""
	}
	_, diags := tffiles.Parse(file, t.text(file))
	if len(diags) > 0 && diags[0].Subject != nil {
		return fmt.Sprintf("%s:%d: %s", file, diags[0].Subject.Start.Line, diags[0].Summary)
	}
	return file + ": is not valid Terraform JSON"
}

func (o *Outline) addBlock(m *module, b *block, top bool) {
	if b.kind == "resource" || b.kind == "data" || b.kind == "provider" {
		kind, _, _ := strings.Cut(b.name, ".")
		provider, _, _ := strings.Cut(kind, "_")
		o.Providers = append(o.Providers, provider)
	}
	for _, exprs := range b.args {
		for _, e := range exprs {
			_ = hclsyntax.VisitAll(e, func(n hclsyntax.Node) hcl.Diagnostics {
				o.addWorkspaces(m, n)
				return nil
			})
		}
	}
	switch {
	case !top:
	case b.kind == "provider":
		o.Configures = true
	case b.kind == "variable":
		o.Variables = append(o.Variables, b.name)
		if b.args["default"] == nil && m.given[b.name] == nil {
			o.Unset = append(o.Unset, b.name)
		}
	case b.kind != "locals":
		o.Declares = true
	}
}

func (o *Outline) addWorkspaces(m *module, n hclsyntax.Node) {
	switch e := n.(type) {
	case *hclsyntax.ScopeTraversalExpr:
		o.UsesWorkspace = o.UsesWorkspace || m.isWorkspace(e, 0)
	case *hclsyntax.IndexExpr:
		o.addKeys(m, e.Collection, e.Key)
	case *hclsyntax.FunctionCallExpr:
		if e.Name == "lookup" && len(e.Args) == 2 { // with a fallback, the map lists only exceptions
			o.addKeys(m, e.Args[0], e.Args[1])
		}
	}
}

func (o *Outline) addKeys(m *module, collection, key hclsyntax.Expression) {
	if !m.isWorkspace(key, 3) {
		return
	}
	for _, t := range m.eval(nil, collection) {
		if t.kind == mapTerm {
			o.Workspaces = append(o.Workspaces, slices.DeleteFunc(t.keys(), func(key string) bool { return strings.ContainsAny(key, markers) })...)
		}
	}
}

// isWorkspace reports whether e is terraform.workspace, through at most the given number of locals.
func (m *module) isWorkspace(e hclsyntax.Expression, locals int) bool {
	if wrapped, ok := e.(*hclsyntax.TemplateWrapExpr); ok {
		e = wrapped.Wrapped
	}
	ref, ok := e.(*hclsyntax.ScopeTraversalExpr)
	if !ok || len(ref.Traversal) != 2 {
		return false
	}
	name, _ := stepKey(ref.Traversal[1]).certain()
	if ref.Traversal.RootName() == "local" && locals > 0 {
		return slices.ContainsFunc(m.config.find("locals", "").args[name], func(e hclsyntax.Expression) bool { return m.isWorkspace(e, locals-1) })
	}
	return ref.Traversal.RootName() == "terraform" && name == "workspace"
}

// Assigned lists the names that a var file or a backend file sets, sorted.
func (t *Tree) Assigned(file string) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	body, ok := t.parse(file)
	if !ok {
		return nil
	}
	args, _ := argumentsOf(body)
	return slices.Sorted(maps.Keys(args))
}

// Key is equal for resolved locations that may be one state. It must not be shown.
func (l Location) Key() string { return l.backend + " " + l.key }

// InCheckout reports whether the state is a file in the checkout, which a run discards.
func (l Location) InCheckout() bool {
	return l.backend == "local" && strings.HasPrefix("/"+l.key, path.Join("/", checkoutDir)+"/")
}

// Backend returns the type of the backend, or "" if it is not known.
func (l Location) Backend() string {
	if strings.ContainsAny(l.backend, markers) {
		return ""
	}
	return l.backend
}
