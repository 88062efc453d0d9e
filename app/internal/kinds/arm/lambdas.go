package arm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

// lambda calls a function that an expression defines. After an error, it returns null.
type lambda func(a ...value) value

// higherOrder is a function that takes a lambda. types has its other arguments.
type higherOrder struct {
	types string
	call  func(a args, f []lambda) value
}

var higherOrders = map[string]higherOrder{
	"map": {"a", func(a args, f []lambda) value {
		return mapParts(a[0], func(i int, item value) value { return f[0](item, integer(i)) })
	}},
	"mapvalues": {"o", func(a args, f []lambda) value {
		return mapParts(a[0], func(_ int, field value) value { return f[0](field) })
	}},
	"filter":   {"a", filter},
	"reduce":   {"a.", reduce},
	"sort":     {"a", sortBy},
	"toobject": {"a", toObject},
	"groupby":  {"a", groupBy},
}

func takesLambda(name string) bool { return higherOrders[name].call != nil }

func (s scope) callWithLambdas(ctx context.Context, e expr, a args) (value, error) {
	var lambdas []lambda
	var failure error
	unknown := false
	for _, definition := range e.args {
		if definition.name != "lambda" {
			continue
		}
		lambdas = append(lambdas, func(given ...value) value {
			if failure != nil {
				return digest.NullValue()
			}
			v, err := s.invoke(ctx, definition, given)
			failure = err
			unknown = unknown || isUnknown(v)
			return cmp.Or(v, digest.NullValue())
		})
	}
	if len(lambdas) == 0 {
		return value{}, nil
	}
	v := higherOrders[e.name].call(a, lambdas)
	if failure == nil && unknown && v.IsAbsent() {
		failure = errUnknown
	}
	return v, failure
}

// invoke evaluates lambda(NAME, ..., BODY).
func (s scope) invoke(ctx context.Context, definition expr, given args) (value, error) {
	count := len(definition.args) - 1
	if count < 0 || count > len(given) {
		return value{}, fmt.Errorf("this lambda takes at most %d names, and then an expression", len(given))
	}
	inner := s
	inner.access = nil
	inner.bound = map[string]value{}
	maps.Copy(inner.bound, s.bound)
	for i, name := range definition.args[:count] {
		inner.bound[strings.ToLower(rest.Text(name.literal))] = given[i]
	}
	v, err := inner.expr(ctx, definition.args[count])
	if errors.Is(err, errUnknown) {
		return str(rest.Unknown), nil
	}
	return s.spend(v, err)
}

func filter(a args, f []lambda) value {
	var kept []value
	for i, item := range rest.Items(a[0]) {
		keep, valid := f[0](item, integer(i)).Bool()
		if !valid {
			return value{}
		}
		if keep {
			kept = append(kept, item)
		}
	}
	return digest.ArrayOf(kept...)
}

func reduce(a args, f []lambda) value {
	result := a[1]
	for i, item := range rest.Items(a[0]) {
		result = f[0](result, item, integer(i))
	}
	return result
}

func sortBy(a args, f []lambda) value {
	valid := true
	rank := func(x, y value) int {
		first, isBool := f[0](x, y).Bool()
		valid = valid && isBool
		if first {
			return 0
		}
		return 1
	}
	items := rest.Items(a[0])
	slices.SortStableFunc(items, func(x, y value) int { return rank(x, y) - rank(y, x) })
	return when(valid, digest.ArrayOf(items...))
}

func keyOf(v value) (key string, valid bool) {
	return rest.Text(v), v.Kind() == digest.String && !isUnknown(v)
}

func toObject(a args, f []lambda) value {
	fields := map[string]value{}
	for _, item := range rest.Items(a[0]) {
		key, valid := keyOf(f[0](item))
		if !valid || !fields[key].IsAbsent() {
			return value{}
		}
		fields[key] = item
		if len(f) > 1 {
			fields[key] = f[1](item)
		}
	}
	return digest.ObjectOf(fields)
}

func groupBy(a args, f []lambda) value {
	groups := map[string][]value{}
	for _, item := range rest.Items(a[0]) {
		key, valid := keyOf(f[0](item))
		if !valid {
			return value{}
		}
		groups[key] = append(groups[key], item)
	}
	fields := map[string]value{}
	for key, items := range groups {
		fields[key] = digest.ArrayOf(items...)
	}
	return digest.ObjectOf(fields)
}
