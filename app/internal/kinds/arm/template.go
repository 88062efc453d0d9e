package arm

import (
	"cmp"
	"context"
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

// withComments is added to a file's name to parse it as JSON with comments.
const withComments = ".chant.jsonc"

var stringOrComment = regexp.MustCompile(`(?s)"(?:[^"\\]|\\.)*"|//[^\n]*|/\*.*?\*/`)

func parseFile(field string, files []rest.File) (*project.Node, error) {
	if len(files) != 1 || strings.Contains(path.Ext(files[0].Name), "bicep") {
		return nil, fmt.Errorf("%q must be one JSON file; compile Bicep with `bicep build` and commit the result", field)
	}
	// A string may span lines. Its line breaks move behind it, which keeps the line numbers.
	escape := strings.NewReplacer("\n", `\n`, "\r", `\r`, "\t", `\t`)
	text := stringOrComment.ReplaceAllStringFunc(string(files[0].Data), func(s string) string {
		if s[0] != '"' {
			return s
		}
		return escape.Replace(s) + strings.Repeat("\n", strings.Count(s, "\n"))
	})
	n, err := declare.Parse([]byte(text), files[0].Name+withComments)
	if err != nil {
		return nil, errors.New(strings.ReplaceAll(err.Error(), withComments, ""))
	}
	return n, nil
}

func (d *deployment) parse(src rest.Source, vars rest.Vars) (err error) {
	if d.template, err = parseFile("template", src.Files["template"]); err != nil {
		return err
	}
	switch schema := strings.ToLower(orEmpty(get(d.template, "$schema")).Text); {
	case schema != "" && !strings.Contains(schema, "/deploymenttemplate.json"):
		return at(d.template, errors.New(`only templates for a resource group are supported; check "$schema"`))
	case orEmpty(get(d.template, "resources")).Kind != project.Array:
		return at(d.template, errors.New(`"resources" must be a list; languageVersion 2.0 is not supported`))
	case len(orEmpty(get(d.template, "functions")).Items) > 0:
		return at(get(d.template, "functions"), errors.New("user-defined functions are not supported; use variables"))
	case src.Fields["parameters"] == "":
		return nil
	}
	file, err := parseFile("parameters", src.Files["parameters"])
	if d.parameters = cmp.Or(get(file, "parameters"), file); err != nil {
		return err
	}
	if d.parameters.Kind != project.Object {
		return at(d.parameters, errors.New(`write the parameters as {"parameters": {"NAME": {"value": ...}}}`))
	}
	for _, f := range d.parameters.Fields {
		switch declared, variable := get(get(d.template, "parameters"), f.Name), get(f.Value, "credential"); {
		case declared == nil || (get(f.Value, "value") == nil) == (variable == nil):
			return at(f.Value, fmt.Errorf(`%s must be a parameter of the template, with either a "value" or a "credential" that names a variable; Key Vault references are not supported`, f.Name))
		case variable == nil:
		case !strings.EqualFold(orEmpty(get(declared, "type")).Text, "securestring"):
			return at(declared, fmt.Errorf("%s comes from a credential; give it the type securestring", f.Name))
		default:
			d.supplied[strings.ToLower(f.Name)] = vars[variable.Text]
		}
	}
	return nil
}

// resource is one instance of a declared resource.
type resource struct {
	scope

	node                         *project.Node
	id, typ, name, version, loop string
	skipped                      bool // by its condition
	live                         rest.Response
	want                         value // the evaluated template
	writeOnly                    bool  // it has no GET
	concealed                    []string
	visited                      bool
	change                       *rest.Change // nil until it is planned
}

func (r *resource) address() string { return strings.TrimPrefix(r.id, r.groupID()+"/providers/") }

func (r *resource) contains(id string) bool {
	return strings.HasPrefix(strings.ToLower(id), strings.ToLower(r.id)+"/")
}

// expand adds the resources in a list, and those nested in them.
func (s scope) expand(ctx context.Context, list *project.Node, parent *resource) error {
	for _, n := range orEmpty(list).Items {
		scopes, err := []scope{s}, error(nil)
		if loop := get(n, "copy"); loop != nil {
			scopes, err = s.copies(ctx, loop)
			s.loopNames[strings.ToLower(orEmpty(get(loop, "name")).Text)] = true
		}
		for i := 0; err == nil && i < len(scopes); i++ {
			r := &resource{scope: scopes[i], node: n, loop: orEmpty(get(get(n, "copy"), "name")).Text}
			if err = at(n, r.identify(ctx, parent)); err == nil {
				s.resources = append(s.resources, r)
				err = r.expand(ctx, get(n, "resources"), r)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *resource) identify(ctx context.Context, parent *resource) (err error) {
	if get(r.node, "apiVersion") == nil {
		return errors.New(`the resource has no "apiVersion"; add one, because "apiProfile" is not supported`)
	}
	field := func(name, types string) value {
		v, problem := r.typed(ctx, r.node, name, types)
		err = cmp.Or(err, problem)
		return v
	}
	r.typ, r.name, r.version = rest.Text(field("type", "s")), rest.Text(field("name", "s")), rest.Text(field("apiVersion", "s"))
	r.skipped = get(r.node, "condition") != nil && !isTrue(field("condition", "b"))
	if parent != nil && !strings.Contains(r.typ, ".") {
		r.typ, r.name = parent.typ+"/"+r.typ, parent.name+"/"+r.name
	}
	r.id = r.groupID()
	if get(r.node, "scope") != nil {
		r.id += "/providers/" + strings.TrimPrefix(rest.Text(field("scope", "s")), r.id+"/providers/")
	}
	r.id += "/providers/" + relativeID(r.typ, r.name)
	switch {
	case len(r.resources) >= maxCopies:
		return fmt.Errorf("the template has more than %d resources; split it", maxCopies)
	case err != nil || r.skipped:
		return err
	case strings.HasPrefix(strings.ToLower(r.typ), "microsoft.resources/deployment"):
		return fmt.Errorf("the type %s is not supported, because a plan cannot show what it does; deploy its resources in a step of their own", r.typ)
	case path.Clean(r.id) != r.id || get(r.node, "resourceGroup") != nil || get(r.node, "subscriptionId") != nil:
		return fmt.Errorf("%s %q is not a resource in the step's resource group; check its scope, and that its name has one segment for each of its type", r.typ, r.name)
	case len(r.find(r.id)) > 0:
		return fmt.Errorf("%s is declared twice; remove one", r.address())
	}
	return nil
}

// is reports whether a template means this resource by a name or an ID.
func (r *resource) is(name string) bool {
	return slices.ContainsFunc([]string{r.id, r.address(), r.name, path.Base(r.name), r.typ + "/" + r.name}, func(own string) bool {
		return strings.EqualFold(strings.Trim(own, "/"), strings.Trim(name, "/"))
	})
}

func (d *deployment) find(name string) []*resource {
	return slices.DeleteFunc(slices.Clone(d.resources), func(r *resource) bool { return r.skipped || !r.is(name) })
}

// dependencies returns the resource's parents and those in its dependsOn.
func (r *resource) dependencies(ctx context.Context) ([]*resource, error) {
	listed, err := r.eval(ctx, get(r.node, "dependsOn"))
	if !listed.IsAbsent() && listed.Kind() != digest.Array {
		return nil, at(get(r.node, "dependsOn"), errors.New("dependsOn must be a list"))
	}
	names := args(rest.Items(listed)).texts()
	for _, name := range names {
		if !r.loopNames[strings.ToLower(name)] && !slices.ContainsFunc(r.resources, func(other *resource) bool { return other.is(name) }) {
			return nil, at(get(r.node, "dependsOn"), fmt.Errorf("%s is not a resource of this template; correct dependsOn", name))
		}
	}
	return slices.DeleteFunc(slices.Clone(r.resources), func(other *resource) bool {
		named := slices.ContainsFunc(names, func(name string) bool { return other.is(name) || strings.EqualFold(other.loop, name) })
		return other == r || !named && !other.contains(r.id)
	}), err
}

// body evaluates the fields that are sent to Azure.
func (r *resource) body(ctx context.Context) (value, error) {
	sent := *r.node
	sent.Fields = slices.DeleteFunc(slices.Clone(sent.Fields), func(f project.Field) bool {
		return slices.Contains([]string{"type", "name", "apiversion", "condition", "copy", "dependson", "resources", "scope", "comments", "metadata"}, strings.ToLower(f.Name))
	})
	return r.eval(ctx, &sent)
}
