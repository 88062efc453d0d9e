package arm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/project"
)

// resource is one instance of an entry of a template's resources.
type resource struct {
	scope

	owner  *template
	parent *resource // the entry that it is written in
	node   *project.Node

	id, typ, name, version, loop string
	symbol                       string // such as site or sites[0]
	repeat                       int    // counts earlier additions to the same vault's access policies
	skipped                      bool   // by its condition
	existing                     bool   // it is only read
	unnamed                      bool   // its name is known only during the apply
	nested                       *template
	after                        []*resource // its dependsOn

	live      rest.Response
	want      value // the evaluated template
	writeOnly bool  // it has no GET
	concealed []string
	dropped   rest.Cleared

	visited, comparing, done bool
	change                   *rest.Change // nil until it is planned
}

func (r *resource) address() string {
	if r.repeat > 0 {
		return fmt.Sprintf("%s (%d)", r.addressOf(r.id), r.repeat+1)
	}
	return r.addressOf(r.id)
}

// addressOf returns a resource's address in the plan: its ID, shortened if it is in the step's own resource group.
func (d *deployment) addressOf(id string) string { return d.root.relative(id) }

func (r *resource) contains(id string) bool {
	return strings.HasPrefix(strings.ToLower(id), strings.ToLower(r.id)+"/")
}

func (r *resource) isAccessPolicy() bool {
	return strings.EqualFold(r.typ, "Microsoft.KeyVault/vaults/accessPolicies")
}

// expand names the resources of a template, and then those of its modules, which may read the former.
func (s scope) expand(ctx context.Context, t *template) error {
	if err := s.addEntries(ctx, t, get(t.node, "resources"), nil); err != nil {
		return err
	}
	t.named = true
	for _, r := range t.entries {
		if err := r.open(ctx); err != nil {
			return err
		}
	}
	for _, r := range t.entries {
		if err := r.link(ctx); err != nil {
			return at(get(r.node, "dependsOn"), err)
		}
	}
	return nil
}

func (s scope) addEntries(ctx context.Context, t *template, all *project.Node, parent *resource) error {
	entries := slices.Clone(orEmpty(all).Fields)
	for _, n := range orEmpty(all).Items {
		entries = append(entries, project.Field{Value: n})
	}
	for _, entry := range entries {
		instances, err := s.instances(ctx, t, entry)
		if err != nil {
			return err
		}
		for _, r := range instances {
			r.parent = parent
			if err := r.identify(ctx); err != nil {
				return at(r.node, err)
			}
			t.entries = append(t.entries, r)
			if err := r.addEntries(ctx, t, get(r.node, "resources"), r); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s scope) instances(ctx context.Context, t *template, entry project.Field) (all []*resource, _ error) {
	loop := get(entry.Value, "copy")
	if loop == nil {
		return []*resource{{scope: s, owner: t, node: entry.Value, symbol: entry.Name}}, nil
	}
	name := orEmpty(get(loop, "name")).Text
	t.loopNames = append(t.loopNames, strings.ToLower(name), strings.ToLower(cmp.Or(entry.Name, name)))
	scopes, err := s.copies(ctx, loop)
	for i, inner := range scopes {
		inner.loops[""] = i
		r := &resource{scope: inner, owner: t, node: entry.Value, loop: name}
		if entry.Name != "" {
			r.symbol = fmt.Sprintf("%s[%d]", entry.Name, i)
		}
		all = append(all, r)
	}
	return all, err
}

func (r *resource) identify(ctx context.Context) error {
	r.existing = orEmpty(get(r.node, "existing")).Bool
	r.entryCount++
	switch {
	case len(r.owner.entries) >= maxCopies || r.entryCount > maxItems:
		return fmt.Errorf("the template has more than %d resources; split it", maxCopies)
	case get(r.node, "extension") != nil || get(r.node, "import") != nil:
		return errors.New("the resource belongs to a Bicep extension, which Resource Manager cannot read; deploy it in a step of another kind")
	case get(r.node, "apiVersion") == nil:
		return errors.New(`the resource has no "apiVersion"; add one, because "apiProfile" is not supported`)
	case r.existing: // its name may read other resources, so it is located when it is used
		return nil
	}
	on, err := r.enabled(ctx, r.node)
	if err != nil {
		return err
	}
	r.skipped = !on
	err = r.locate(ctx)
	switch {
	case r.skipped && r.modular: // its condition is false, so its name need not be valid
		return nil
	case errors.Is(err, errTooEarly) && r.version != "" && !r.isModule():
		r.unnamed = true
		r.id = fmt.Sprintf("%s/providers/%s/(name %d, known after apply)", r.owner.groupID(), r.typ, len(r.resources)+1)
	case err != nil || r.skipped || r.isModule():
		return err
	}
	return r.register()
}

func (s scope) enabled(ctx context.Context, n *project.Node) (bool, error) {
	if get(n, "condition") == nil {
		return true, nil
	}
	on, err := s.typed(ctx, n, "condition", "b")
	return isTrue(on), err
}

// locate evaluates the fields that make the resource's ID.
func (r *resource) locate(ctx context.Context) error {
	in, err := r.placement(ctx)
	field := func(name string) string {
		v, problem := r.typed(ctx, r.node, name, "s")
		err = cmp.Or(err, problem)
		return rest.Text(v)
	}
	r.typ = field("type")
	r.version = field("apiVersion")
	r.name = field("name")
	if r.parent != nil && !strings.Contains(r.typ, ".") {
		r.typ = r.parent.typ + "/" + r.typ
		r.name = r.parent.name + "/" + r.name
		if r.parent.unnamed {
			err = cmp.Or(err, errTooEarly)
		}
	}
	base := in.groupID()
	if get(r.node, "scope") != nil {
		base = in.absolute(field("scope"))
	}
	r.id = base + "/providers/" + relativeID(r.typ, r.name)
	if err != nil || r.skipped || r.existing || r.isModule() {
		return err
	}
	if path.Clean(r.id) != r.id || r.owner.relative(r.id) == r.id {
		return fmt.Errorf("%s %q is not a resource in the step's resource group, or in its module's; check its scope, and that its name has one segment for each of its type", r.typ, r.name)
	}
	return nil
}

// register adds a resource to those that the step deploys.
func (r *resource) register() error {
	r.repeat = len(r.withID(r.id))
	switch {
	case strings.HasPrefix(strings.ToLower(r.typ), "microsoft.resources/deployment"):
		return fmt.Errorf("the type %s is not supported, because a plan cannot show what it does; do its work in a step of its own", r.typ)
	case get(r.node, "@options") != nil:
		return errors.New(`"@options", such as onlyIfNotExists, is not supported; remove it, or declare the resource as existing`)
	case r.repeat > 0 && !r.isAccessPolicy():
		return fmt.Errorf("%s is declared twice; merge the two into one", r.addressOf(r.id))
	}
	r.resources = append(r.resources, r)
	return nil
}

func where(all []*resource, match func(*resource) bool) (found []*resource) {
	for _, r := range all {
		if match(r) {
			found = append(found, r)
		}
	}
	return found
}

func (d *deployment) withID(id string) []*resource {
	return where(d.resources, func(r *resource) bool { return strings.EqualFold(r.id, id) })
}

// body evaluates the fields that are sent to Azure.
func (r *resource) body(ctx context.Context) (value, error) {
	sent := *r.node
	sent.Fields = slices.DeleteFunc(slices.Clone(sent.Fields), func(f project.Field) bool {
		return slices.Contains([]string{
			"type", "name", "apiversion", "condition", "copy", "dependson", "resources", "scope", "comments", "metadata", "existing", "resourcegroup", "subscriptionid",
		}, strings.ToLower(f.Name))
	})
	s := r.scope
	s.omitsNull = r.owner.via != nil || isSymbolic(r.owner.node)
	return s.eval(ctx, &sent)
}
