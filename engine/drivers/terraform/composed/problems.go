package composed

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// fileFunctions take a path relative to Terraform's working directory, which is different in a group. A path
// that starts with path.module is not affected.
var fileFunctions = []string{
	"file", "filebase64", "filebase64sha256", "filebase64sha512", "filemd5", "filesha1", "filesha256", "filesha512",
	"fileexists", "fileset", "templatefile", "abspath",
}

// syntaxProblems finds the paths in a file that would change if its root were called as a module.
func syntaxProblems(name string, body *hclsyntax.Body) []string {
	s := &search{name: name}
	_ = hclsyntax.VisitAll(body, s.allow)
	_ = hclsyntax.VisitAll(body, s.visit)
	return s.found
}

// search finds references to paths. allowed has the uses of path.module that only open a file, so the path
// itself is not stored.
type search struct {
	name    string
	allowed []hcl.Range
	found   []string
}

func (s *search) add(at hcl.Range, what string) {
	s.found = append(s.found, fmt.Sprintf("%s:%d uses %s", s.name, at.Start.Line, what))
}

func (s *search) allow(node hclsyntax.Node) hcl.Diagnostics {
	switch n := node.(type) {
	case *hclsyntax.FunctionCallExpr:
		if isFileFunction(n.Name) && len(n.Args) > 0 {
			s.allowed = append(s.allowed, n.Args[0].Range())
		}
	case *hclsyntax.Attribute:
		if n.Name == "working_dir" {
			s.allowed = append(s.allowed, n.Expr.Range())
		}
	}
	return nil
}

func isFileFunction(name string) bool {
	return slices.Contains(fileFunctions, strings.TrimPrefix(name, "core::"))
}

func (s *search) visit(node hclsyntax.Node) hcl.Diagnostics {
	switch n := node.(type) {
	case *hclsyntax.FunctionCallExpr:
		if isFileFunction(n.Name) && (len(n.Args) == 0 || !namesModule(n.Args[0])) {
			s.add(n.Range(), n.Name+"() on a path that does not start at path.module")
		}
	case *hclsyntax.ScopeTraversalExpr:
		if what := pathOf(n); what != "" && (what != "path.module" || !s.isAllowed(n.Range())) {
			s.add(n.Range(), what+", which has a different value in a module")
		}
	}
	return nil
}

// pathOf returns "path.module", "path.root" or "path.cwd" for such a reference, and otherwise "".
func pathOf(t *hclsyntax.ScopeTraversalExpr) string {
	if t.Traversal.RootName() != "path" {
		return ""
	}
	if len(t.Traversal) > 1 {
		if step, ok := t.Traversal[1].(hcl.TraverseAttr); ok {
			return "path." + step.Name
		}
	}
	return "path"
}

func (s *search) isAllowed(at hcl.Range) bool {
	return slices.ContainsFunc(s.allowed, func(r hcl.Range) bool {
		return r.Start.Byte <= at.Start.Byte && at.End.Byte <= r.End.Byte
	})
}

// namesModule reports whether an expression starts with path.module.
func namesModule(e hclsyntax.Expression) bool {
	if t, ok := e.(*hclsyntax.TemplateExpr); ok && len(t.Parts) > 0 {
		return namesModule(t.Parts[0])
	}
	if t, ok := e.(*hclsyntax.TemplateWrapExpr); ok {
		return namesModule(t.Wrapped)
	}
	if f, ok := e.(*hclsyntax.FunctionCallExpr); ok && isFileFunction(f.Name) && len(f.Args) > 0 {
		return namesModule(f.Args[0])
	}
	t, ok := e.(*hclsyntax.ScopeTraversalExpr)
	return ok && pathOf(t) == "path.module"
}

// jsonPaths matches anything in JSON configuration that may depend on the working directory. JSON is not
// analysed further.
var jsonPaths = regexp.MustCompile(`path\.(?:cwd|root|module)|\b(?:core::)?(?:file\w*|templatefile|abspath)\(`)

func textProblems(name string, src []byte) []string {
	if m := jsonPaths.Find(src); m != nil {
		return []string{fmt.Sprintf("%s uses %s, which chant cannot check in JSON configuration", name, m)}
	}
	return nil
}

// data reads a data source.
func (r *reader) data(file string, b *hcl.Block) {
	address := "data." + b.Labels[0] + "." + b.Labels[1]
	switch {
	case b.Labels[0] == "external" && attribute(b, "working_dir") == nil:
		r.problems([]string{fmt.Sprintf("%s in %s runs its program in Terraform's working directory; give it a working_dir", address, file)})
	case b.Labels[0] == "terraform_remote_state":
		state := RemoteState{Address: address, Config: map[string]string{}}
		state.Backend, _ = plainText(attribute(b, "backend"))
		if config := attribute(b, "config"); config != nil {
			pairs, _ := hcl.ExprMap(config)
			for _, pair := range pairs {
				key := hcl.ExprAsKeyword(pair.Key)
				if text, ok := plainText(pair.Key); ok && key == "" {
					key = text
				}
				if value, ok := plainText(pair.Value); ok {
					state.Config[key] = value
				}
			}
		}
		r.config.RemoteStates = append(r.config.RemoteStates, state)
	}
}

// provisioners reports the provisioners that depend on Terraform's working directory.
func (r *reader) provisioners(file string, b *hcl.Block) {
	content, _, _ := b.Body.PartialContent(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "provisioner", LabelNames: []string{"type"}}}})
	for _, p := range content.Blocks {
		at := fmt.Sprintf("the %s provisioner of %s.%s in %s", p.Labels[0], b.Labels[0], b.Labels[1], file)
		switch {
		case p.Labels[0] == "local-exec" && attribute(p, "working_dir") == nil:
			r.problems([]string{at + " runs in Terraform's working directory; give it a working_dir"})
		case attribute(p, "source") != nil, attribute(p, "script") != nil, attribute(p, "scripts") != nil:
			r.problems([]string{at + " reads a file from Terraform's working directory"})
		}
	}
}

// identity lists the settings, of any backend, that distinguish one state from another.
var identity = []string{"path", "address", "bucket", "key", "prefix", "container_name", "storage_account_name", "schema_name", "secret_suffix", "namespace"}

// Reads reports whether the data source may read the state of a backend. It errs towards true, because
// workspaces and links give a state several names: two settings count as equal if one ends with the other, and
// two paths if their file names match.
func (s RemoteState) Reads(backend string, config map[string]string) bool {
	if s.Backend != "" && s.Backend != backend {
		return false
	}
	for _, key := range identity {
		ours, theirs := config[key], s.Config[key]
		if key == "path" {
			ours, theirs = path.Base(ours), path.Base(theirs)
		}
		if config[key] != "" && s.Config[key] != "" && !strings.HasSuffix(ours, theirs) && !strings.HasSuffix(theirs, ours) {
			return false
		}
	}
	return true
}
