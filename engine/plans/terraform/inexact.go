package terraform

import (
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/internal/planjson"
)

// inexact lists every number that the plan digest covers and that its canonical text rounds. That includes entries
// without attributes, whose values the digest covers too.
func inexact(member string, plan digest.Value) []changeset.Inexact {
	var list []changeset.Inexact
	changes := plan.Get("resource_changes")
	for i := range changes.Len() {
		resource := changes.At(i)
		place := changeset.Inexact{Member: member, Address: textOf(resource, "address"), Deposed: textOf(resource, "deposed")}
		list = append(list, inexactChange(place, resource)...)
	}
	outputs := plan.Get("output_changes")
	for i, name := range outputs.Keys() {
		change := outputs.At(i)
		place := changeset.Inexact{Member: member, Address: "output." + name}
		hidden := hides(change.Get("before_sensitive")) || hides(change.Get("after_sensitive"))
		list = append(list, planjson.Inexact(place, "value", hidden, change.Get("before"), change.Get("after"))...)
	}
	invocations := plan.Get("action_invocations")
	for i := range invocations.Len() {
		item := invocations.At(i)
		place := changeset.Inexact{Member: member, Address: textOf(item, "address")}
		list = append(list, planjson.Inexact(place, "$action", hides(item.Get("config_sensitive")), digest.Value{}, item)...)
	}
	return list
}

func inexactChange(place changeset.Inexact, resource digest.Value) []changeset.Inexact {
	change := resource.Get("change")
	before, after, marks := change.Get("before"), change.Get("after"), marksOf(change)
	var list []changeset.Inexact
	for _, key := range unionKeys(before, after) {
		list = append(list, planjson.Inexact(place, key, marks.hide(key), before.Get(key), after.Get(key))...)
	}
	// The "$" keeps these paths apart from those of attributes, whose names are identifiers.
	list = append(list, planjson.Inexact(place, "$index", false, digest.Value{}, resource.Get("index"))...)
	for _, key := range []string{"importing", "replace_paths", "after_unknown"} {
		list = append(list, planjson.Inexact(place, "$"+key, false, digest.Value{}, change.Get(key))...)
	}
	return list
}
