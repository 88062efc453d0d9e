package arm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// template is the step's template, or one instance of a nested one.
type template struct {
	place

	node *project.Node
	name string    // of its deployment
	via  *resource // the module that deploys it, or nil
	// top is the scope in which the template's expressions are evaluated. For a nested template whose
	// expressionEvaluationOptions.scope is "outer", it is the scope of the module that deploys it.
	top scope

	entries   []*resource
	loopNames []string
	named     bool // set once entries is complete
}

func isSymbolic(template *project.Node) bool {
	return get(template, "languageVersion") != nil && orEmpty(get(template, "resources")).Kind == project.Object
}

// isModule reports whether the resource is a nested deployment, which chant replaces with its contents.
func (r *resource) isModule() bool {
	return !r.existing && strings.EqualFold(r.typ, "Microsoft.Resources/deployments")
}

// open expands a module, once.
func (r *resource) open(ctx context.Context) error {
	if r.skipped || !r.isModule() || r.nested != nil {
		return nil
	}
	defer func(reads int) { r.secretReads = reads }(r.secretReads)
	r.modular = true
	t, err := r.nestedTemplate(ctx)
	if err != nil {
		return at(r.node, err)
	}
	r.nested = t
	return t.top.expand(ctx, t)
}

func (r *resource) nestedTemplate(ctx context.Context) (*template, error) {
	properties := get(r.node, "properties")
	if err := r.checkModule(ctx, properties); err != nil {
		return nil, err
	}
	in, err := r.placement(ctx)
	if err != nil {
		return nil, err
	}
	if in.groupName == "" || get(r.node, "scope") != nil {
		return nil, errors.New(`the module deploys to a subscription, management group or tenant; give it a "resourceGroup", or deploy it in a step of another kind`)
	}
	t := &template{place: in, node: get(properties, "template"), name: r.name, via: r, top: r.scope}
	if err := checkTemplate(t.node); err != nil {
		return nil, err
	}
	option, err := r.eval(ctx, get(get(properties, "expressionEvaluationOptions"), "scope"))
	switch evaluation := strings.ToLower(rest.Text(option)); {
	case err != nil:
	case evaluation == "inner" || evaluation == "" && isSymbolic(r.owner.node):
		t.top = scope{deployment: r.deployment, in: t}
		err = checkArguments(get(properties, "parameters"), t.node)
	case evaluation != "" && evaluation != "outer" && evaluation != "notspecified":
		err = errors.New(`the scope in expressionEvaluationOptions must be "inner" or "outer"`)
	case hasEscape(t.node):
		err = errors.New(`with outer scope, a string that starts with [[ may be evaluated again; set the scope in expressionEvaluationOptions to "inner"`)
	}
	if err == nil && !r.listing {
		_, err = r.group(ctx, in)
	}
	return t, err
}

func (r *resource) checkModule(ctx context.Context, properties *project.Node) error {
	for _, f := range orEmpty(properties).Fields {
		switch strings.ToLower(f.Name) {
		case "template", "parameters", "mode", "expressionevaluationoptions", "debugsetting":
		case "templatelink", "parameterslink":
			return at(f.Value, fmt.Errorf("%s is not supported, because an approval cannot cover what it links to; put the content inline, as `bicep build` does for a module", f.Name))
		default:
			return at(f.Value, fmt.Errorf("%s is not supported, because chant creates no deployment in Azure; remove it", f.Name))
		}
	}
	switch mode, err := r.eval(ctx, get(properties, "mode")); {
	case err != nil:
		return err
	case !mode.IsAbsent() && !strings.EqualFold(rest.Text(mode), "incremental"):
		return at(get(properties, "mode"), errors.New(`the mode must be Incremental, because Complete deletes what the step does not own; to delete its own resources, set the step's "delete" to "owned-only"`))
	case orEmpty(get(properties, "template")).Kind != project.Object:
		return errors.New(`the nested deployment has no inline template; write it as an object in "properties.template"`)
	}
	return nil
}

func checkArguments(given, template *project.Node) error {
	for _, f := range orEmpty(given).Fields {
		if get(get(template, "parameters"), f.Name) == nil {
			return at(f.Value, fmt.Errorf("%s is not a parameter of the nested template; declare or remove it", f.Name))
		}
	}
	return nil
}

func hasEscape(n *project.Node) bool {
	return strings.HasPrefix(n.Text, "[[") || slices.ContainsFunc(n.Items, hasEscape) ||
		slices.ContainsFunc(n.Fields, func(f project.Field) bool { return hasEscape(f.Value) })
}

// argument returns what a module passes for a parameter, or the absent value.
func (r *resource) argument(ctx context.Context, name string) (value, error) {
	all := get(get(r.node, "properties"), "parameters")
	n := get(all, name)
	if orEmpty(all).Kind == project.String {
		n = all
	}
	given, err := r.eval(ctx, n)
	if n == all && !isUnknown(given) {
		given = rest.Field(given, name)
	}
	switch {
	case err != nil || given.IsAbsent() || isUnknown(given):
		return given, err
	case !rest.Field(given, "reference").IsNull():
		return value{}, at(n, fmt.Errorf(`%s is a Key Vault reference, which chant cannot read; pass a secure parameter that has a "credential" in the parameters file`, name))
	case rest.Field(given, "value").IsAbsent():
		return value{}, at(n, fmt.Errorf(`write the parameter %s as {"value": ...}`, name))
	}
	return rest.Field(given, "value"), nil
}

// outputs evaluates a module's outputs. If access names one, it skips the others, which might call listKeys.
func (r *resource) outputs(ctx context.Context, access []string) (map[string]value, error) {
	if r.skipped {
		return nil, fmt.Errorf("module %s has no outputs, because its condition is false; read them only if it is true", cmp.Or(r.name, r.symbol))
	}
	err := r.open(ctx)
	if err == nil && r.ordering() {
		err = r.visit(ctx)
	}
	if err != nil {
		return nil, err
	}
	values := map[string]value{}
	for _, f := range orEmpty(get(r.nested.node, "outputs")).Fields {
		if len(access) > 0 && !strings.EqualFold(access[0], f.Name) {
			continue
		}
		values[f.Name], err = r.once(binding{r.nested, "outputs", f.Name}, func() (value, error) { return r.nested.top.output(ctx, f.Value) })
		if err != nil {
			return nil, err
		}
	}
	return values, nil
}

// readModule runs reference or listOutputsWithSecureValues.
func (s scope) readModule(ctx context.Context, module *resource, q query) (value, error) {
	if q.action != "" {
		values, err := module.outputs(ctx, s.access)
		return digest.ObjectOf(values), err
	}
	var access []string
	if i := slices.Index(s.access, "outputs"); i >= 0 {
		access = s.access[i+1:]
	}
	values, err := module.outputs(ctx, access)
	for name, v := range values {
		values[name] = when(!v.IsAbsent(), digest.ObjectOf(map[string]value{"value": v}))
	}
	properties := digest.ObjectOf(map[string]value{"outputs": digest.ObjectOf(values), "provisioningState": str("Succeeded")})
	return q.part(digest.ObjectOf(map[string]value{"properties": properties})), err
}
