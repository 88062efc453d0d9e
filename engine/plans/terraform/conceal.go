package terraform

import (
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/internal/planjson"
)

// Exposure says whether the old value, or both the old and the new, may contain a secret that Terraform has not marked.
type Exposure int

// The exposures, from least to most.
const (
	NotExposed Exposure = iota
	OldExposed
	BothExposed
)

// HiddenText replaces the parts of an old value that may be secret, where the new value is shown.
const HiddenText = "(hidden)"

// Exposures says which values of one plan may contain a secret.
type Exposures struct {
	// Attribute returns the exposure of an attribute, given an element of resource_changes or of action_invocations.
	Attribute func(resource digest.Value, name string) Exposure
	Output    func(name string) Exposure
	// Imports says that the ID of an import may be secret.
	Imports bool
}

// Conceal returns a plan as it may be shown. It marks a value as sensitive if its new side is exposed, and replaces an
// exposed old side by [HiddenText]. [Evidence.AddHashes] makes these values comparable.
func Conceal(plan digest.Value, of Exposures) digest.Value {
	resources := items(plan.Get("resource_changes"))
	for i, resource := range resources {
		resources[i] = replaced(resource, "change", concealResource(resource, of))
	}
	plan = replaced(plan, "resource_changes", digest.ArrayOf(resources...))

	outputs := plan.Get("output_changes")
	concealed := map[string]digest.Value{}
	for i, name := range outputs.Keys() {
		concealed[name] = concealOutput(outputs.At(i), of.Output(name))
	}
	plan = replaced(plan, "output_changes", digest.ObjectOf(concealed))

	invocations := items(plan.Get("action_invocations"))
	for i, invocation := range invocations {
		if of.Attribute(invocation, "") == BothExposed {
			invocations[i] = replaced(invocation, "config_sensitive", digest.BoolOf(true))
		}
	}
	if len(invocations) > 0 {
		plan = replaced(plan, "action_invocations", digest.ArrayOf(invocations...))
	}
	return hideChecks(plan)
}

func concealResource(resource digest.Value, of Exposures) digest.Value {
	change := resource.Get("change")
	secretImport := of.Imports && !change.Get("importing").IsNull()
	if secretImport {
		change = replaced(change, sensitiveImport, digest.BoolOf(true))
	}
	keys := unionKeys(change.Get("before"), change.Get("after"))
	if change.Get("actions").String() == `["no-op"]` && change.Get("importing").IsNull() {
		keys = []string{"region"} // a no-op shows only its region
	}
	for _, key := range keys {
		exposure := of.Attribute(resource, key)
		if secretImport {
			exposure = BothExposed
		}
		change = concealAttribute(change, key, exposure)
	}
	return change
}

func concealAttribute(change digest.Value, key string, exposure Exposure) digest.Value {
	before := change.Get("before").Get(key)
	after := knownParts(change.Get("after").Get(key), change.Get("after_unknown").Get(key))
	if !isExposed(before, after, exposure) {
		return change
	}
	old, replaceable := withoutOldParts(before, after)
	if exposure == BothExposed || !replaceable || change.Get("after").IsNull() || marksOf(change).hide(key) {
		return markAttribute(change, key)
	}
	change = replaced(change, "before", replaced(change.Get("before"), key, old))
	return withoutNestedForcing(change, key)
}

func concealOutput(change digest.Value, exposure Exposure) digest.Value {
	before := change.Get("before")
	after := knownParts(change.Get("after"), change.Get("after_unknown"))
	if !isExposed(before, after, exposure) {
		return change
	}
	if old, replaceable := withoutOldParts(before, after); exposure == OldExposed && replaceable {
		return replaced(change, "before", old)
	}
	change = replaced(change, "before_sensitive", digest.BoolOf(true))
	return replaced(change, "after_sensitive", digest.BoolOf(true))
}

// isExposed reports whether an attribute has something to hide. It has not if it has no value, or if only its old value is
// exposed and that equals the harmless new one.
func isExposed(before, after digest.Value, exposure Exposure) bool {
	if exposure == BothExposed {
		return !before.IsNull() || !after.IsNull()
	}
	return exposure == OldExposed && !before.IsNull() && !before.Equal(after)
}

func markAttribute(change digest.Value, key string) digest.Value {
	if marksOf(change).hideWhole(digest.Object) {
		return change
	}
	return replaced(change, "after_sensitive", replaced(change.Get("after_sensitive"), key, digest.BoolOf(true)))
}

// withoutOldParts returns an old value with the parts hidden that it does not share with the new one. replaceable is false
// if that could change whether the two differ, or would drop a number that the digest rounds.
func withoutOldParts(before, after digest.Value) (_ digest.Value, replaceable bool) {
	old := sharedParts(before, after)
	rounded := planjson.Inexact(changeset.Inexact{}, "", true, before, digest.Value{})
	return old, len(rounded) == 0 && !digest.EqualAsDoubles(before, after) && !digest.EqualAsDoubles(old, after)
}

func sharedParts(before, after digest.Value) digest.Value {
	isRemoved := func(key string) bool { return after.Get(key).IsAbsent() }
	switch kind := before.Kind(); {
	case before.IsNull() || before.Equal(after):
		return before
	case kind == digest.Array && after.Kind() == kind:
		remaining := map[string]bool{}
		for _, element := range items(after) {
			remaining[element.String()] = true
		}
		return mapItems(before, func(i int, _ string) digest.Value {
			if remaining[before.At(i).String()] {
				return before.At(i)
			}
			return sharedParts(before.At(i), after.At(i))
		})
	case kind == digest.Object && after.Kind() == kind && !slices.ContainsFunc(before.Keys(), isRemoved): // a key may be secret too
		return mapItems(before, func(i int, key string) digest.Value { return sharedParts(before.At(i), after.Get(key)) })
	}
	return digest.StringOf(HiddenText)
}

// withoutNestedForcing cuts each of a change's replace_paths that leads into the attribute key down to that attribute,
// because the rest of the path can reveal keys of the hidden old value.
func withoutNestedForcing(change digest.Value, key string) digest.Value {
	paths := items(change.Get("replace_paths"))
	if len(paths) == 0 {
		return change
	}
	for i, path := range paths {
		if first, _ := path.At(0).Text(); first == key {
			paths[i] = digest.ArrayOf(path.At(0))
		}
	}
	return replaced(change, "replace_paths", digest.ArrayOf(paths...))
}

// AddDrift records which changes undo drift. plan must be from before [Conceal], because hidden old values cannot show
// that.
func (d *Details) AddDrift(plan digest.Value) {
	for address, own := range resources(plan) {
		if len(own.Undone) == 0 {
			continue
		}
		if d.Resources == nil {
			d.Resources = map[string]Resource{}
		}
		shown := d.Resources[address]
		shown.Action = own.Action
		shown.Undone = own.Undone
		d.Resources[address] = shown
	}
}
