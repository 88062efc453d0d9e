package terraform

import "github.com/chant-bot/chant/engine/digest"

// PartialValue is the new value of an attribute or output that is only partly known. The change-set
// document calls all of it unknown. It is for display, and a sensitive value has none.
type PartialValue struct {
	// Address is that of a resource instance, or output.NAME. Path is the top-level attribute, or NAME.
	Address string `json:"address"`
	Path    string `json:"path"`
	// After has null wherever Unknown, a tree of the same shape, has true.
	After   digest.Value `json:"after"`
	Unknown digest.Value `json:"unknown"`
}

func partialValues(plan digest.Value, outputs []OutputChange) []PartialValue {
	var out []PartialValue
	add := func(address, path string, after, unknown digest.Value) {
		if kind := after.Kind(); kind == unknown.Kind() && (kind == digest.Object || kind == digest.Array) {
			out = append(out, PartialValue{Address: address, Path: path, After: knownParts(after, unknown), Unknown: unknown})
		}
	}
	for _, resource := range items(plan.Get("resource_changes")) {
		change := resource.Get("change")
		action, _, err := actionOf(change.Get("actions"))
		if err != nil || !hasTrue(change.Get("after_unknown")) {
			continue
		}
		// Use the attributes as the change set has them, so that a value is sensitive here whenever it is there.
		for _, a := range attributes(action, change) {
			if a.Unknown && !a.Sensitive {
				add(textOf(resource, "address"), a.Path, change.Get("after").Get(a.Path), change.Get("after_unknown").Get(a.Path))
			}
		}
	}
	for _, o := range outputs {
		if change := plan.Get("output_changes").Get(o.Name); o.Unknown && !o.Sensitive {
			add("output."+o.Name, o.Name, change.Get("after"), change.Get("after_unknown"))
		}
	}
	return out
}

// knownParts returns a value with null at its unknown leaves. Terraform omits them from objects.
func knownParts(after, unknown digest.Value) digest.Value {
	switch {
	case !hasTrue(unknown):
		return after
	case unknown.Kind() == digest.Object:
		fields := map[string]digest.Value{}
		for _, key := range unionKeys(after, unknown) {
			fields[key] = knownParts(after.Get(key), unknown.Get(key))
		}
		return digest.ObjectOf(fields)
	case unknown.Kind() == digest.Array:
		list := make([]digest.Value, max(after.Len(), unknown.Len()))
		for i := range list {
			list[i] = knownParts(after.At(i), unknown.At(i))
		}
		return digest.ArrayOf(list...)
	}
	return digest.NullValue()
}
