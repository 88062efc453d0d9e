package arm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// resolve returns a type's own constraints, followed by those of the definitions that it refers to.
func (t *template) resolve(n *project.Node) *project.Node {
	all := &project.Node{}
	for range maxDepth {
		all.Fields = append(all.Fields, orEmpty(n).Fields...)
		pointer := get(n, "$ref")
		if pointer == nil {
			break
		}
		n = t.node
		for key := range strings.SplitSeq(strings.TrimPrefix(pointer.Text, "#/"), "/") {
			if i, err := strconv.Atoi(key); err == nil && i >= 0 && i < len(orEmpty(n).Items) {
				n = n.Items[i]
			} else {
				n = get(n, strings.ReplaceAll(strings.ReplaceAll(key, "~1", "/"), "~0", "~"))
			}
		}
		if n == nil {
			return nil
		}
	}
	return all
}

// typeOf is resolve, with the variant of a tagged union that v selects.
func (t *template) typeOf(n *project.Node, v value) *project.Node {
	typ := t.resolve(n)
	if union := get(typ, "discriminator"); union != nil {
		tag := rest.Text(rest.Field(v, orEmpty(get(union, "propertyName")).Text))
		typ.Fields = append(typ.Fields, orEmpty(t.resolve(get(get(union, "mapping"), tag))).Fields...)
	}
	return typ
}

func isSecure(typ *project.Node) bool {
	return strings.HasPrefix(strings.ToLower(orEmpty(get(typ, "type")).Text), "secure")
}

func isNullable(typ *project.Node) bool { return orEmpty(get(typ, "nullable")).Bool }

// partType returns the type of field or item i of v, or nil.
func partType(typ *project.Node, v value, i int) *project.Node {
	if v.Kind() == digest.Object {
		return cmp.Or(get(get(typ, "properties"), v.Keys()[i]), get(typ, "additionalProperties"))
	}
	if first := orEmpty(get(typ, "prefixItems")).Items; i < len(first) {
		return first[i]
	}
	return get(typ, "items")
}

// check compares the known parts of a parameter's value with its type.
func (t *template) check(name string, n *project.Node, v value) error {
	typ := t.typeOf(n, v)
	switch {
	case typ == nil:
		return at(n, errors.New(`"$ref" names no definition of this template; correct it`))
	case n == nil, isUnknown(v), v.IsNull() && isNullable(typ):
		return nil
	case n.Kind == project.Bool && !n.Bool:
		return fmt.Errorf("the value of parameter %s has a field or item that its type does not allow; remove it", name)
	}
	for _, f := range typ.Fields {
		if violates(v, f) {
			return fmt.Errorf("the value of parameter %s does not match its %s; correct it", name, f.Name)
		}
	}
	for _, f := range orEmpty(get(typ, "properties")).Fields {
		if rest.Field(v, f.Name).IsAbsent() && !isNullable(t.resolve(f.Value)) {
			return fmt.Errorf("the value of parameter %s lacks the field %s; add it", name, f.Name)
		}
	}
	for i, part := range rest.Items(v) {
		inner := partType(typ, v, i)
		if err := t.check(name, inner, part); err != nil {
			return at(inner, err)
		}
	}
	return nil
}

func violates(v value, constraint project.Field) bool {
	limit, _ := strconv.Atoi(constraint.Value.Text) // zero unless it is a number
	switch strings.ToLower(constraint.Name) {
	case "type":
		return !strings.HasPrefix(strings.TrimPrefix(strings.ToLower(constraint.Value.Text), "secure"), args{v}.types())
	case "minvalue":
		return args{v}.number(0) < limit
	case "maxvalue":
		return args{v}.number(0) > limit
	case "minlength":
		return length(v) < limit
	case "maxlength":
		return length(v) > limit
	case "discriminator":
		tag := rest.Field(v, orEmpty(get(constraint.Value, "propertyName")).Text)
		return !isUnknown(tag) && get(get(constraint.Value, "mapping"), rest.Text(tag)) == nil
	case "allowedvalues":
		options, _ := constraint.Value.ToValue()
		allowed := func(v value) bool {
			return isUnknown(v) || slices.ContainsFunc(rest.Items(options), func(o value) bool { return strings.EqualFold(o.String(), v.String()) })
		}
		return !allowed(v) && (v.Kind() != digest.Array || len(slices.DeleteFunc(rest.Items(v), allowed)) > 0)
	}
	return false
}
