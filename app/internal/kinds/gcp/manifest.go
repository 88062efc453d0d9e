package gcp

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

// object is one document of a manifest.
type object struct {
	api

	node                    *project.Node
	kind, key               string // key is metadata.name
	project, location, name string
	exact                   bool // its ID does not depend on the credentials
	body, live              digest.Value
}

func (o *object) address() string { return path.Join(o.kind, o.project, o.location, o.name) }

func (o *object) fill(pattern string) string {
	return strings.NewReplacer("{project}", o.project, "{location}", o.location, "{name}", o.name).Replace(pattern)
}

func problem(n *project.Node, text string) error {
	return fmt.Errorf("%s:%d: %s", n.File, n.Line, text)
}

func text(n *project.Node) string            { return cmp.Or(n, &project.Node{}).Text }
func fields(n *project.Node) []project.Field { return cmp.Or(n, &project.Node{}).Fields }

var (
	separator = regexp.MustCompile(`(?m)^---[ \t]*(#.*)?$`)
	content   = regexp.MustCompile(`(?m)^\s*[^#\s]`)
	// identifier keeps a name from changing the path of a request.
	identifier = regexp.MustCompile(`^\w[\w.~-]*$`)
)

// documents parses a file with several YAML documents, or a JSON object or list.
func documents(f rest.File) (nodes []*project.Node, err error) {
	lines := 0
	// With a lone CR, a leading comment would hide every object.
	whole := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(f.Data))
	for _, part := range separator.Split(whole, -1) {
		if content.MatchString(part) {
			n, err := declare.Parse([]byte(strings.Repeat("\n", lines)+part), f.Name)
			if err != nil {
				return nil, err
			}
			if n.Kind != project.Array {
				n = &project.Node{Items: []*project.Node{n}}
			}
			nodes = append(nodes, n.Items...)
		}
		lines += strings.Count(part, "\n")
	}
	return nodes, nil
}

const domain = "cnrm.cloud.google.com/"

// unsupportedError is a fault of the manifest that no value of the step's fields could correct.
type unsupportedError struct{ error }

func (unsupportedError) Unwrap() error { return errors.ErrUnsupported }

func checkKinds(f rest.File) error {
	nodes, err := documents(f)
	for _, n := range nodes {
		err = cmp.Or(err, checkKind(n))
	}
	return err
}

func checkKind(n *project.Node) error {
	kind := text(n.Get("kind"))
	version := text(n.Get("apiVersion"))
	if a, known := apis[kind]; known && strings.HasPrefix(version, a.host+"."+domain) {
		return nil
	}
	return unsupportedError{problem(n, fmt.Sprintf("kind %q of %q is not supported; gcp-apply deploys only %s. For any other kind, run Config Connector in a cluster and use a kubectl-apply step",
		kind, version, strings.Join(order, ", ")))}
}

// add reads an object's identity. step is the step's project, and fallback that of the credentials.
func (d *deployment) add(n *project.Node, step, fallback string) error {
	if err := checkKind(n); err != nil {
		return err
	}
	meta, spec := n.Get("metadata"), n.Get("spec")
	o := &object{node: n, kind: text(n.Get("kind")), key: text(meta.Get("name"))}
	o.api, o.name = apis[o.kind], cmp.Or(text(spec.Get("resourceID")), o.key)
	own := cmp.Or(strings.TrimPrefix(text(spec.Get("projectRef").Get("external")), "projects/"), text(meta.Get("annotations").Get(domain+"project-id")))
	o.project = cmp.Or(step, own, fallback)
	o.exact = step != "" || own != "" || o.host == "storage"
	if o.kind == "RunService" {
		o.location = cmp.Or(text(spec.Get("location")), "?")
	}
	switch {
	case spec != nil && spec.Kind != project.Object && spec.Kind != project.Null:
		return problem(spec, "spec must be an object; check its indentation")
	case own != "" && own != o.project:
		return problem(n, fmt.Sprintf("the object names project %s, and the step names %s; remove one", own, o.project))
	case o.project == "" || spec.Get("projectRef").Get("name") != nil:
		return problem(n, `the project is not known; set the step's "project", GOOGLE_CLOUD_PROJECT or spec.projectRef.external`)
	case !identifier.MatchString(o.name) || !identifier.MatchString(o.project) || o.location != "" && !identifier.MatchString(o.location):
		return problem(n, fmt.Sprintf("%q has an invalid project, location or name; use letters, digits and . _ -", o.address()))
	case slices.ContainsFunc(d.objects, func(other *object) bool { return other.address() == o.address() }):
		return problem(n, o.address()+" is declared twice; remove one")
	}
	for _, f := range n.Fields {
		if !slices.Contains([]string{"apiVersion", "kind", "metadata", "spec", "status"}, f.Name) {
			return problem(f.Value, fmt.Sprintf("%q is not a field of an object; move it into spec or metadata", f.Name))
		}
	}
	for _, f := range fields(meta.Get("annotations")) {
		honoured := f.Name == domain+"project-id" || f.Name == deletionPolicy && f.Value.Text == "abandon"
		if strings.HasPrefix(f.Name, domain) && !honoured {
			d.warnings = append(d.warnings, problem(f.Value, f.Name+" has no effect").Error())
		}
	}
	d.objects = append(d.objects, o)
	return nil
}
