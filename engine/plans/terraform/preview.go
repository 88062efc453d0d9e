package terraform

import (
	"slices"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform/standin"
)

// Preview is the evidence of a plan that was made with stand-ins for unknown upstream outputs. The plan shows each value
// that contains one as unknown, and the Preview says what that value must be once the outputs are known.
type Preview struct {
	StandIns standin.Set `json:"standIns"`
	// Reads has, for each name in Evidence.Overlay that has a stand-in, the changed outputs in it by component.output.
	Reads map[string]map[string]digest.Value `json:"reads"`
	// Values are the attributes and outputs that contain a stand-in.
	Values []PreviewedValue `json:"values,omitempty"`
}

// PreviewedValue is a top-level attribute or an output, as Terraform planned it with stand-ins.
type PreviewedValue struct {
	// Address is that of a resource, or [OutputsAddress].
	Address string `json:"address"`
	Path    string `json:"path"`
	// After has null wherever Unknown, a tree of the same shape, has true.
	After   digest.Value `json:"after"`
	Unknown digest.Value `json:"unknown,omitzero"`
}

// PreviewOf reads the values that contain a stand-in. marked is the same plan, with all that must be hidden marked as
// sensitive. ok is false if one of the values is hidden, because it could not be compared.
func PreviewOf(plan, marked digest.Value, standIns standin.Set) (_ *Preview, ok bool) {
	p := &Preview{StandIns: standIns}
	ok = true
	add := func(address, path string, after, unknown digest.Value, hidden bool) {
		if standIns.In(after) {
			p.Values = append(p.Values, PreviewedValue{Address: address, Path: path, After: knownParts(after, unknown), Unknown: unknown})
			ok = ok && !hidden
		}
	}
	for i, resource := range items(plan.Get("resource_changes")) {
		change := resource.Get("change")
		hidden := marksOf(marked.Get("resource_changes").At(i).Get("change"))
		for _, key := range change.Get("after").Keys() {
			add(textOf(resource, "address"), key, change.Get("after").Get(key), change.Get("after_unknown").Get(key), hidden.hide(key))
		}
	}
	outputs := plan.Get("output_changes")
	for _, name := range outputs.Keys() {
		hidden := hides(marked.Get("output_changes").Get(name).Get("after_sensitive"))
		add(OutputsAddress, name, outputs.Get(name).Get("after"), outputs.Get(name).Get("after_unknown"), hidden)
	}
	return p, ok
}

// AddPreview adds the known parts of the values that contain a stand-in, such as the text around it.
func (d *Details) AddPreview(p *Preview) {
	for _, v := range p.Values {
		partial := PartialValue{Address: v.Address, Path: v.Path}
		if v.Address == OutputsAddress {
			partial.Address = "output." + v.Path
		}
		partial.After, partial.Unknown = p.StandIns.Show(v.After, v.Unknown)
		d.Partial = slices.DeleteFunc(d.Partial, func(old PartialValue) bool { return old.Address == partial.Address && old.Path == v.Path })
		if !partial.After.IsNull() {
			d.Partial = append(d.Partial, partial)
		}
	}
}

// WithoutStandIns returns a plan in which each new value that contains a stand-in is known only after apply.
func WithoutStandIns(plan digest.Value, standIns standin.Set) digest.Value {
	if len(standIns) == 0 {
		return plan
	}
	if list := plan.Get("resource_changes"); list.Kind() == digest.Array {
		changes := items(list)
		for i, resource := range changes {
			changes[i] = replaced(resource, "change", withoutStandIns(resource.Get("change"), standIns))
		}
		plan = replaced(plan, "resource_changes", digest.ArrayOf(changes...))
	}
	outputs := plan.Get("output_changes")
	for _, name := range outputs.Keys() {
		outputs = replaced(outputs, name, withoutStandIns(outputs.Get(name), standIns))
	}
	plan = replaced(plan, "output_changes", outputs)
	return replaced(plan, "planned_values", withoutPlannedStandIns(plan.Get("planned_values"), standIns))
}

func withoutStandIns(change digest.Value, standIns standin.Set) digest.Value {
	if !standIns.In(change.Get("after")) {
		return change
	}
	after, unknown := standIns.Hide(change.Get("after"), change.Get("after_unknown"))
	return replaced(replaced(change, "after", after), "after_unknown", unknown)
}

// withoutPlannedStandIns removes the stand-ins from the values of a plan's planned_values, which policies may read.
func withoutPlannedStandIns(v digest.Value, standIns standin.Set) digest.Value {
	if v.Kind() == digest.Array {
		list := items(v)
		for i := range list {
			list[i] = withoutPlannedStandIns(list[i], standIns)
		}
		return digest.ArrayOf(list...)
	}
	for _, key := range v.Keys() {
		field := v.Get(key)
		switch {
		case !standIns.In(field):
			continue
		case key == "values" || key == "value":
			field, _ = standIns.Hide(field, digest.Value{})
		default:
			field = withoutPlannedStandIns(field, standIns)
		}
		v = replaced(v, key, field)
	}
	return v
}

// masked returns a copy in which mask has replaced each value. p may be nil.
func (p *Preview) masked(mask func(key string, v digest.Value) digest.Value) *Preview {
	if p == nil {
		return nil
	}
	out := &Preview{StandIns: p.StandIns, Reads: map[string]map[string]digest.Value{}, Values: slices.Clone(p.Values)}
	for read, outputs := range p.Reads {
		out.Reads[read] = maskEach(outputs, mask)
	}
	for i, v := range out.Values {
		out.Values[i].After = mask(v.Path, v.After)
	}
	return out
}

func maskEach(values map[string]digest.Value, mask func(key string, v digest.Value) digest.Value) map[string]digest.Value {
	if values == nil {
		return nil
	}
	out := make(map[string]digest.Value, len(values))
	for name, v := range values {
		out[name] = mask(name, v)
	}
	return out
}
