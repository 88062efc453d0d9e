package terraform

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// Volatile returns the plan with the matching attributes and outputs marked as known after
// apply. Actions and prior values stay, so a volatile attribute cannot hide a replacement.
//
// A pattern is an address followed by a dotted path, such as aws_s3_bucket.b.tags.Built or
// output.built_at. "*" matches any text and "?" one character. An address without instance keys
// matches every instance.
func Volatile(plan digest.Value, patterns []string) digest.Value {
	if len(patterns) == 0 {
		return plan
	}
	match := compileVolatile(patterns)
	if list := plan.Get("resource_changes"); list.Kind() == digest.Array {
		changes := items(list)
		for i, resource := range changes {
			if marked, found := match.resource(resource); found && writes(marked) {
				changes[i] = replaced(resource, "change", marked)
			}
		}
		plan = replaced(plan, "resource_changes", digest.ArrayOf(changes...))
	}
	outputs := plan.Get("output_changes")
	for _, name := range outputs.Keys() {
		if marked, found := match.output(name, outputs.Get(name)); found && writes(marked) {
			outputs = replaced(outputs, name, marked)
		}
	}
	return replaced(plan, "output_changes", outputs)
}

func writes(change digest.Value) bool {
	action, _, err := actionOf(change.Get("actions"))
	return err == nil && action != changeset.NoOp && action != changeset.Delete && action != changeset.Forget
}

// unmatched returns the patterns that match no attribute or output, changed or not.
func unmatched(plan digest.Value, patterns []string) []string {
	var out []string
	outputs := plan.Get("output_changes")
	for _, pattern := range patterns {
		match := compileVolatile([]string{pattern})
		inResource := func(resource digest.Value) bool { _, found := match.resource(resource); return found }
		inOutput := func(name string) bool { _, found := match.output(name, outputs.Get(name)); return found }
		inAction := func(a digest.Value) bool { _, found := match.action(textOf(a, "address"), asCreation(a)); return found }
		if !slices.ContainsFunc(outputs.Keys(), inOutput) && !slices.ContainsFunc(items(plan.Get("action_invocations")), inAction) &&
			!slices.ContainsFunc(items(plan.Get("resource_changes")), inResource) {
			out = append(out, pattern)
		}
	}
	return out
}

type volatileMatcher struct{ paths *regexp.Regexp }

func compileVolatile(patterns []string) volatileMatcher {
	if len(patterns) == 0 {
		return volatileMatcher{}
	}
	forms := make([]string, len(patterns))
	wildcards := strings.NewReplacer(`\\`, `\\`, `\*`, ".*", `\?`, ".")
	for i, pattern := range patterns {
		forms[i] = wildcards.Replace(regexp.QuoteMeta(strings.ToValidUTF8(pattern, "?")))
	}
	return volatileMatcher{regexp.MustCompile(`(?s)^(?:` + strings.Join(forms, "|") + `)$`)}
}

var instanceKeys = regexp.MustCompile(indexForm)

// resource returns the marked change of a resource.
func (m volatileMatcher) resource(resource digest.Value) (digest.Value, bool) {
	change := resource.Get("change")
	v, found := m.inside(spellings(textOf(resource, "address")), plannedValueOf(change))
	return v.into(change), found
}

// without returns a resource's values without their volatile parts.
func (m volatileMatcher) without(address string, values digest.Value) digest.Value {
	if m.paths == nil {
		return values
	}
	v, _ := m.inside(spellings(address), plannedValue{after: values})
	return v.after
}

// spellings returns an address with and without its instance keys.
func spellings(address string) []string {
	return slices.Compact([]string{address, instanceKeys.ReplaceAllString(address, "")})
}

func (m volatileMatcher) output(name string, change digest.Value) (digest.Value, bool) {
	v, found := m.mark([]string{"output." + name}, plannedValueOf(change))
	return v.into(change), found
}

// plannedValue is a value after the apply, with the parallel tree that marks its unknown parts.
type plannedValue struct{ after, unknown digest.Value }

func plannedValueOf(change digest.Value) plannedValue {
	return plannedValue{change.Get("after"), change.Get("after_unknown")}
}

func (v plannedValue) into(change digest.Value) digest.Value {
	return replaced(replaced(change, "after", v.after), "after_unknown", v.unknown)
}

// mark marks a value, or the matching parts of it. names are the spellings of its path.
func (m volatileMatcher) mark(names []string, v plannedValue) (plannedValue, bool) {
	if slices.ContainsFunc(names, m.paths.MatchString) {
		return plannedValue{unknown: digest.BoolOf(true)}, true
	}
	return m.inside(names, v)
}

func (m volatileMatcher) inside(names []string, v plannedValue) (plannedValue, bool) {
	if v.after.Kind() == digest.Array {
		return m.insideList(names, v)
	}
	found := false
	for _, key := range unionKeys(v.after, v.unknown) {
		if part, ok := m.mark(below(names, key), plannedValue{v.after.Get(key), v.unknown.Get(key)}); ok {
			v, found = plannedValue{replaced(v.after, key, part.after), replaced(v.unknown, key, part.unknown)}, true
		}
	}
	return v, found
}

func (m volatileMatcher) insideList(names []string, v plannedValue) (plannedValue, bool) {
	after, unknown := items(v.after), make([]digest.Value, v.after.Len())
	found := false
	for i := range after {
		part, ok := m.mark(below(names, strconv.Itoa(i)), plannedValue{after[i], v.unknown.At(i)})
		after[i], unknown[i], found = part.after, part.unknown, found || ok
		if after[i].IsAbsent() {
			after[i] = digest.NullValue()
		}
		if unknown[i].IsAbsent() {
			unknown[i] = digest.BoolOf(false)
		}
	}
	if !found {
		return v, false
	}
	return plannedValue{digest.ArrayOf(after...), digest.ArrayOf(unknown...)}, true
}

func below(names []string, key string) []string {
	out := make([]string, len(names))
	for i, name := range names {
		out[i] = name + "." + key
	}
	return out
}
