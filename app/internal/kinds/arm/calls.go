package arm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/project"
)

func isUnknown(v value) bool { return strings.Contains(rest.Text(v), rest.Unknown) }

func hasUnknown(v value) bool { return rest.Contains(v, rest.Unknown) }

func (s scope) expr(ctx context.Context, e expr) (value, error) {
	if !e.literal.IsAbsent() {
		return e.literal, nil
	}
	liveReads := s.liveReads
	a, err := s.operands(ctx, e)
	if err != nil {
		return value{}, err
	}
	carries := s.modular && onlyCarries(e.name, a)
	unknown := slices.ContainsFunc(a, hasUnknown)
	var v value
	if carries || !unknown {
		v, err = s.apply(ctx, e, a)
	}
	if (!carries || v.IsAbsent()) && slices.ContainsFunc(a, s.holdsSecret) || v.Len() == 0 && s.holdsSecret(v) {
		s.secretReads++
	}
	switch {
	case errors.Is(err, errNoProperty) && !s.expanded && s.liveReads > liveReads: // ignore it: the apply may add the property
		err = errUnknown
	case err != nil || !v.IsAbsent():
	case unknown:
		err = errUnknown
	default:
		err = fmt.Errorf("the arguments of %s are invalid or not supported; check their number, types and values", e.name)
	}
	return s.spend(v, cmp.Or(err, ctx.Err()))
}

// operands evaluates the arguments of a call, except branches and lambdas. It goes on after an unknown
// one, because the others may add dependencies and secrets.
func (s scope) operands(ctx context.Context, e expr) (a args, _ error) {
	for i, operand := range e.args {
		if operand.name == "lambda" && takesLambda(e.name) || e.name == "if" && i > 0 {
			continue
		}
		if s.modular && decides(e.name, a) {
			return append(a, a[i-1]), nil
		}
		inner := s
		inner.access = nil
		if i == 0 {
			inner.access = accessOf(e, s.access)
		}
		before := s.secretReads
		v, err := inner.expr(ctx, operand)
		if errors.Is(err, errUnknown) {
			v = str(rest.Unknown)
		} else if err != nil {
			return nil, err
		}
		if s.modular && s.secretReads > before && slices.Contains([]string{"createobject", "createarray", "if"}, e.name) {
			v = s.secret(v)
			s.confine(v, before)
		}
		a = append(a, v)
	}
	return a, nil
}

// decides reports whether the last operand so far settles a call of and() or or(). The rest must then not be evaluated,
// because Bicep uses such calls to guard accesses that would fail.
func decides(name string, a args) bool {
	return len(a) > 0 && a[len(a)-1].String() == map[string]string{"and": "false", "or": "true"}[name]
}

// accessOf returns the keys that are read from the first operand, as far as they are literal.
func accessOf(e expr, outer []string) (keys []string) {
	if e.name != "" && e.name != "tryget" {
		return nil
	}
	for _, key := range e.args[1:] {
		if key.literal.IsAbsent() {
			return keys
		}
		keys = append(keys, rest.Scalar(key.literal))
	}
	return append(keys, outer...)
}

// onlyCarries reports whether a call just passes on the strings in its arguments, as createArray does. Such a call can
// be evaluated even if some of them are unknown or secret.
func onlyCarries(name string, a args) bool {
	types := a.types()
	switch name {
	case "createarray", "coalesce":
		return true
	case "createobject":
		for i := 0; i < len(a); i += 2 {
			if isUnknown(a[i]) {
				return false
			}
		}
		return true
	case "union", "contains":
		return strings.HasPrefix(types, "o") && !slices.ContainsFunc(a, isUnknown)
	case "equals":
		return strings.Contains(types, "n") && !slices.ContainsFunc(a, isUnknown)
	case "", "tryget", "array", "concat", "length", "empty", "first", "last", "take", "skip", "items", "objectkeys", "flatten", "shallowmerge":
		return strings.IndexAny(types, "ao") == 0 && !slices.ContainsFunc(a, isUnknown)
	}
	return takesLambda(name) && !slices.ContainsFunc(a, isUnknown)
}

// apply runs a function call or an index on its evaluated operands. It returns the absent value for invalid arguments.
func (s scope) apply(ctx context.Context, e expr, a args) (value, error) {
	if e.name == "" {
		return property(a[0], a[1])
	}
	types, _ := signature(e.name)
	if valid, _ := regexp.MatchString("^(?:"+types+")$", a.types()); !valid {
		return value{}, nil
	}
	return s.call(ctx, e, a)
}

func property(of, key value) (value, error) {
	if v := index(of, key); !v.IsAbsent() {
		return v, nil
	}
	if strings.EqualFold(rest.Text(key), "tenantId") && rest.Text(of.Get("id")) == "/subscriptions/"+rest.Text(of.Get("subscriptionId")) {
		return value{}, errors.New("subscription().tenantId is not known; set ARM_TENANT_ID in the credentials")
	}
	if strings.EqualFold(rest.Text(key), "templateLink") && !of.Get("template").IsAbsent() {
		return value{}, errors.New("deployment() has no templateLink, because the template is a local file; if this is the default of a parameter such as _artifactsLocation, give that parameter a value")
	}
	return value{}, fmt.Errorf("%s %w", key, errNoProperty)
}

// callOwn runs a function that the template defines.
func (s scope) callOwn(ctx context.Context, name string, a args) (value, error) {
	namespace, member, _ := strings.Cut(name, ".")
	var definition *project.Node
	for _, group := range orEmpty(get(s.in.node, "functions")).Items {
		if strings.EqualFold(orEmpty(get(group, "namespace")).Text, namespace) {
			definition = cmp.Or(definition, get(get(group, "members"), member))
		}
	}
	parameters := orEmpty(get(definition, "parameters")).Items
	switch {
	case definition == nil:
		return value{}, fmt.Errorf("%s is not among the template's functions; declare it, or correct the name", name)
	case s.depth > maxDepth:
		return value{}, fmt.Errorf("%s refers to itself; remove the cycle", name)
	case len(parameters) != len(a):
		return value{}, nil
	}
	inner := scope{deployment: s.deployment, in: s.in, static: true, depth: s.depth + 1, arguments: map[string]value{}}
	for i, parameter := range parameters {
		inner.arguments[strings.ToLower(orEmpty(get(parameter, "name")).Text)] = a[i]
	}
	return inner.eval(ctx, get(get(definition, "output"), "value"))
}
