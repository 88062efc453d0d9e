package cfn

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

type (
	value  = digest.Value
	fields = map[string]value
)

const (
	fnRef         = "Ref"
	fnCondition   = "Condition"
	fnGetAtt      = "Fn::GetAtt"
	fnSub         = "Fn::Sub"
	fnJoin        = "Fn::Join"
	fnImport      = "Fn::ImportValue"
	fnFindInMap   = "Fn::FindInMap"
	fnStackOutput = "Fn::GetStackOutput"
	// These two markers stand for an unknown or a secret parameter. They never evaluate, so they remain in every value
	// that uses the parameter.
	fnUnknown = "Fn::ChantUnknown"
	fnSecret  = "Fn::ChantSecret" //nolint:gosec // a marker

	refStackName = "AWS::StackName"
)

func text(v value) string {
	s, _ := v.Text()
	return s
}

// literal returns a string as it is, and anything else as JSON.
func literal(v value) string {
	if s, ok := v.Text(); ok {
		return s
	}
	return v.String()
}

func isText(v value) bool { return v.Kind() == digest.String }

func isTrue(v value) bool { return strings.EqualFold(text(v), "true") }

func items(v value) []value {
	all := make([]value, v.Len())
	for i := range all {
		all[i] = v.At(i)
	}
	return all
}

func fieldsOf(v value) fields {
	all := fields{}
	for i, key := range v.Keys() {
		all[key] = v.At(i)
	}
	return all
}

// with returns an object with one member replaced.
func with(object value, key string, v value) value {
	if object.Get(key).Equal(v) {
		return object
	}
	all := fieldsOf(object)
	all[key] = v
	return digest.ObjectOf(all)
}

func keysOf[T any](a, b map[string]T) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(keys)
	return slices.Compact(keys)
}

func listOf(texts []string) value {
	list := make([]value, len(texts))
	for i, s := range texts {
		list[i] = digest.StringOf(s)
	}
	return digest.ArrayOf(list...)
}

func call(name string, arg value) value { return digest.ObjectOf(fields{name: arg}) }

// function returns the intrinsic function that v calls, or "".
func function(v value) (name string, arg value) {
	if keys := v.Keys(); len(keys) == 1 && (keys[0] == fnRef || strings.HasPrefix(keys[0], "Fn::")) {
		return keys[0], v.At(0)
	}
	return "", value{}
}

// mapChildren applies f to the members of an array or object, and drops absent results.
func mapChildren(v value, f func(value) value) value {
	children := items(v)
	for i := range children {
		children[i] = f(children[i])
	}
	if v.Kind() == digest.Array {
		return digest.ArrayOf(slices.DeleteFunc(children, value.IsAbsent)...)
	}
	if v.Kind() != digest.Object {
		return v
	}
	all := fields{}
	for i, key := range v.Keys() {
		all[key] = children[i]
	}
	return digest.ObjectOf(all)
}

func walk(v value, visit func(value)) {
	visit(v)
	for i := range v.Len() {
		walk(v.At(i), visit)
	}
}

// argsOf returns the argument of each call of a function inside v.
func argsOf(v value, name string) (args []value) {
	walk(v, func(v value) {
		if f, arg := function(v); f == name {
			args = append(args, arg)
		}
	})
	return args
}

func calls(v value, name string) bool { return len(argsOf(v, name)) > 0 }

var variable = regexp.MustCompile(`\$\{([^}]*)\}`)

// subParts returns the texts and references that an Fn::Sub concatenates.
func subParts(arg value) []value {
	format, vars := arg, value{}
	if arg.Kind() == digest.Array {
		format, vars = arg.At(0), arg.At(1)
	}
	if !isText(format) {
		return []value{arg}
	}
	var parts []value
	s, end := text(format), 0
	for _, at := range variable.FindAllStringSubmatchIndex(s, -1) {
		name := strings.TrimSpace(s[at[2]:at[3]])
		part := vars.Get(name)
		switch {
		case strings.HasPrefix(name, "!"):
			part = digest.StringOf("${" + name[1:] + "}")
		case !part.IsAbsent():
		case strings.Contains(name, "."):
			part = call(fnGetAtt, digest.StringOf(name))
		default:
			part = call(fnRef, digest.StringOf(name))
		}
		parts, end = append(parts, digest.StringOf(s[end:at[0]]), part), at[1]
	}
	return append(parts, digest.StringOf(s[end:]))
}

// reference is a Ref or, with an attribute, an Fn::GetAtt.
type reference struct{ name, attribute string }

func (r reference) value() value {
	if r.attribute == "" {
		return call(fnRef, digest.StringOf(r.name))
	}
	return call(fnGetAtt, listOf([]string{r.name, r.attribute}))
}

func referenceTo(arg value) reference {
	parts := []string{text(arg) + text(arg.At(0))}
	for i := 1; i < arg.Len(); i++ {
		parts = append(parts, literal(arg.At(i)))
	}
	name, attribute, _ := strings.Cut(strings.Join(parts, "."), ".")
	return reference{name, attribute}
}

func referencesIn(v value) (all []reference) {
	children := items(v)
	switch name, arg := function(v); name {
	case fnRef, fnGetAtt:
		all = []reference{referenceTo(arg)}
	case fnSub:
		children = subParts(arg)
	}
	for _, child := range children {
		all = append(all, referencesIn(child)...)
	}
	return all
}

// references returns the parameters and resources that v names.
func references(v value) (names []string) {
	for _, r := range referencesIn(v) {
		names = append(names, r.name)
	}
	return names
}

func refersTo(v value, names ...string) bool {
	return slices.ContainsFunc(references(v), func(name string) bool { return slices.Contains(names, name) })
}
