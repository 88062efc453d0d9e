package arm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// call runs a function, including those that read the template or the deployment.
func (s scope) call(ctx context.Context, e expr, a args) (value, error) {
	switch e.name {
	case "if":
		if len(e.args) != 3 {
			return value{}, nil
		}
		return s.expr(ctx, e.args[map[bool]int{true: 1, false: 2}[isTrue(a[0])]])
	case "parameters", "variables":
		return s.named(ctx, e.name, a.text(0))
	case "copyindex":
		a = append(a, integer(0))
		i, inLoop := s.loops[strings.ToLower(rest.Text(a[0]))]
		return when(inLoop, integer(i+a.number(strings.Index(a.types(), "i")))), nil
	case "resourcegroup":
		return s.group, nil
	case "subscription":
		return digest.ObjectOf(map[string]value{
			"id": str("/subscriptions/" + s.subscription), "subscriptionId": str(s.subscription), "tenantId": when(s.tenant != "", str(s.tenant)),
		}), nil
	case "tenant":
		if s.tenant == "" {
			return value{}, errors.New("tenant() is not known; set ARM_TENANT_ID in the credentials")
		}
		return digest.ObjectOf(map[string]value{"id": str("/tenants/" + s.tenant), "tenantId": str(s.tenant)}), nil
	case "environment":
		if s.endpoint != publicCloud {
			return value{}, errors.New("environment() is known only for the public Azure cloud; replace it with a value")
		}
		return digest.Decode([]byte(`{"name": "AzureCloud", "resourceManager": "https://management.azure.com/",
			"authentication": {"loginEndpoint": "https://login.microsoftonline.com/"},
			"suffixes": {"storage": "core.windows.net", "keyvaultDns": ".vault.azure.net", "sqlServerHostname": ".database.windows.net", "acrLoginServer": ".azurecr.io"}}`))
	case "resourceid":
		return resourceID(a.texts(), "subscriptions", s.subscription, "resourceGroups", s.groupName), nil
	case "subscriptionresourceid":
		return resourceID(a.texts(), "subscriptions", s.subscription), nil
	case "tenantresourceid":
		return idIn("", a.texts()), nil
	case "extensionresourceid":
		return idIn(a.text(0), a.texts()[1:]), nil
	case "reference", "listkeys":
		a = append(a, str(""), str(""))
		return s.read(ctx, a.text(0), a.text(1), e.name == "listkeys", strings.EqualFold(a.text(2), "full"))
	}
	return functions[e.name].call(a), nil
}

// resourceID takes optional scope names, a type and names. The scope names replace the last ones of scope.
func resourceID(texts []string, scope ...string) value {
	typ := slices.IndexFunc(texts, func(text string) bool { return strings.Contains(text, "/") })
	if typ < 0 || 2*typ > len(scope) {
		return value{}
	}
	for i, name := range texts[:typ] {
		scope[len(scope)-1-2*(typ-1-i)] = name
	}
	return idIn("/"+strings.Join(scope, "/"), texts[typ:])
}

// idIn takes the ID of a scope, and a type followed by names.
func idIn(scope string, texts []string) value {
	relative := relativeID(texts[0], strings.Join(texts[1:], "/"))
	return when(relative != "", str(scope+"/providers/"+relative))
}

// relativeID interleaves the segments of a type and a name. It is "" if they do not match.
func relativeID(typ, name string) string {
	types, names := strings.Split(strings.Trim(typ, "/"), "/"), strings.Split(name, "/")
	if len(types) != len(names)+1 {
		return ""
	}
	for i, name := range names {
		types[i+1] += "/" + name
	}
	return strings.Join(types, "/")
}

func (s scope) named(ctx context.Context, section, name string) (value, error) {
	if s.depth > maxDepth {
		return value{}, fmt.Errorf("%s refers to itself; remove the cycle", name)
	}
	all, top := get(s.template, section), scope{deployment: s.deployment, depth: s.depth + 1}
	n := get(all, name)
	for _, loop := range orEmpty(get(all, "copy")).Items {
		if strings.EqualFold(orEmpty(get(loop, "name")).Text, name) {
			return top.list(ctx, loop)
		}
	}
	switch {
	case n == nil:
		return value{}, fmt.Errorf("%q is not among the %s; declare it, or correct the name", name, section)
	case section == "variables":
		return top.eval(ctx, n)
	}
	v, err := top.parameter(ctx, name, n)
	if isSecure(n) {
		s.secretReads++
		s.secret(v)
	}
	return v, at(n, err)
}

func isSecure(declaration *project.Node) bool {
	return strings.HasPrefix(strings.ToLower(orEmpty(get(declaration, "type")).Text), "secure")
}

// parameter returns a parameter's value, if it meets its constraints.
func (s scope) parameter(ctx context.Context, name string, n *project.Node) (v value, err error) {
	if secret, ok := s.supplied[strings.ToLower(name)]; ok {
		if v = str(secret); secret == "" { // the variable's name may be the secret by mistake
			err = fmt.Errorf(`the variable that "credential" names for %s is not set; add it to the plan and apply credentials, or to --pass-env`, name)
		}
	} else if given := get(get(s.parameters, name), "value"); given != nil {
		v, err = given.ToValue()
	} else {
		v, err = s.eval(ctx, get(n, "defaultValue"))
	}
	if err != nil || v.IsAbsent() {
		return v, cmp.Or(err, fmt.Errorf(`parameter %s has no value; give it a defaultValue, or a value in the step's "parameters" file`, name))
	}
	for _, f := range n.Fields {
		limit, _ := f.Value.ToValue()
		a := args{v, limit}
		allowed := func(v value) bool {
			return slices.ContainsFunc(rest.Items(limit), func(o value) bool { return strings.EqualFold(o.String(), v.String()) })
		}
		if map[string]bool{
			"type":     !strings.HasPrefix(strings.TrimPrefix(strings.ToLower(a.text(1)), "secure"), args{v}.types()),
			"minvalue": a.number(0) < a.number(1), "maxvalue": a.number(0) > a.number(1),
			"minlength": length(v) < a.number(1), "maxlength": length(v) > a.number(1),
			"allowedvalues": !allowed(v) && (v.Kind() != digest.Array || len(slices.DeleteFunc(rest.Items(v), allowed)) > 0),
		}[strings.ToLower(f.Name)] {
			return v, fmt.Errorf("the value of parameter %s does not match its %s; correct it", name, f.Name)
		}
	}
	return v, nil
}

// read runs reference or listKeys.
func (s scope) read(ctx context.Context, id, version string, keys, full bool) (value, error) {
	if keys {
		s.secretReads++
	}
	switch found := s.find(id); {
	case !s.expanded || s.depth > 0:
		return value{}, errors.New(errUnknown.Error())
	case len(found) == 1:
		if known, err := s.settled(ctx, found[0]); !known {
			return value{}, cmp.Or(err, errUnknown)
		}
		id, version = found[0].id, cmp.Or(version, found[0].version)
	case !strings.HasPrefix(id, "/") || version == "":
		return value{}, fmt.Errorf("%s is not one resource of this template; give its resource ID and an API version", id)
	default:
		for _, parent := range s.resources { // such as that of a default authorization rule
			if !parent.skipped && parent.contains(id) {
				if known, err := s.settled(ctx, parent); !known {
					return value{}, cmp.Or(err, errUnknown)
				}
			}
		}
	}
	r := rest.Request{Method: http.MethodGet, URL: s.url(id, version)}
	if keys {
		r = rest.Request{Method: http.MethodPost, URL: s.url(id+"/listKeys", version)}
	}
	if s.answers[r.URL].IsAbsent() {
		resp, err := s.client.Do(ctx, r)
		if err != nil {
			return value{}, fmt.Errorf("reading %s: %w", id, err)
		}
		s.answers[r.URL] = resp.Body
	}
	if keys || full {
		return s.answers[r.URL], nil
	}
	return s.answers[r.URL].Get("properties"), nil
}
