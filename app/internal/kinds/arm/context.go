package arm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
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
		return s.group(ctx, s.in.place)
	case "subscription":
		return digest.ObjectOf(map[string]value{
			"id": str("/subscriptions/" + s.in.subscription), "subscriptionId": str(s.in.subscription), "tenantId": when(s.tenant != "", str(s.tenant)),
		}), nil
	case "tenant":
		if s.tenant == "" {
			return value{}, errors.New("tenant() is not known; set ARM_TENANT_ID in the credentials")
		}
		return digest.ObjectOf(map[string]value{"id": str("/tenants/" + s.tenant), "tenantId": str(s.tenant)}), nil
	case "environment":
		return s.environment(ctx)
	case "deployment":
		version := str(orEmpty(get(s.in.node, "contentVersion")).Text)
		return withField(withField(value{}, str(s.in.name), "name"), version, "properties", "template", "contentVersion"), nil
	case "lambdavariables":
		return s.bound[strings.ToLower(a.text(0))], nil
	case "lambda": // only as the argument of a function that takes one
		return value{}, nil
	case "fail":
		return value{}, fmt.Errorf("the template calls fail: %s", a.text(0))
	case "resourceid":
		return resourceID(a.texts(), "subscriptions", s.in.subscription, "resourceGroups", s.in.groupName), nil
	case "subscriptionresourceid":
		return resourceID(a.texts(), "subscriptions", s.in.subscription), nil
	case "tenantresourceid":
		return idIn("", a.texts()), nil
	case "extensionresourceid":
		return idIn(a.text(0), a.texts()[1:]), nil
	case "reference":
		a = append(a, str(""), str(""))
		return s.read(ctx, a.text(0), query{version: a.text(1), full: strings.EqualFold(a.text(2), "full")})
	case "references":
		return s.readAll(ctx, a.text(0), query{full: len(a) > 1 && strings.EqualFold(a.text(1), "full")})
	}
	switch {
	case strings.Contains(e.name, "."):
		return s.callOwn(ctx, e.name, a)
	case strings.HasPrefix(e.name, "list"):
		a = append(a, value{})
		return s.read(ctx, a.text(0), query{version: a.text(1), action: strings.Replace(e.spelling, "listkeys", "listKeys", 1), body: a[2]})
	case takesLambda(e.name):
		return s.callWithLambdas(ctx, e, a)
	}
	return functions[e.name].call(a), nil
}

// resourceID builds an ID from the arguments of a function such as resourceId(): optional scope names, a type and names.
// The scope names replace the last names in scope, the default.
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

// idIn returns the ID of a resource in a scope. texts are its type followed by its names.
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
