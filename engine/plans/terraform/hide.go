package terraform

import (
	"github.com/chant-bot/chant/engine/digest"
)

// HideWhere marks the attributes and outputs sensitive whose old or new value is secret.
func HideWhere(plan digest.Value, secret func(digest.Value) bool) digest.Value {
	changes := plan.Get("resource_changes")
	resources := make([]digest.Value, changes.Len())
	for i := range resources {
		change := markUnmarked(changes.At(i).Get("change"), secret)
		for _, side := range []string{"before", "after"} {
			for _, key := range change.Get(side).Keys() {
				if !marksOf(change).hide(key) && secret(change.Get(side).Get(key)) {
					change = replaced(change, side+"_sensitive", replaced(change.Get(side+"_sensitive"), key, digest.BoolOf(true)))
				}
			}
		}
		if id := change.Get("importing").Get("id"); !id.IsNull() && secret(id) {
			change = replaced(change, sensitiveImport, digest.BoolOf(true))
		}
		resources[i] = replaced(changes.At(i), "change", change)
	}
	outputs := plan.Get("output_changes")
	for _, name := range outputs.Keys() {
		if change := outputs.Get(name); secret(change.Get("before")) || secret(change.Get("after")) {
			change = replaced(change, "before_sensitive", digest.BoolOf(true))
			outputs = replaced(outputs, name, replaced(change, "after_sensitive", digest.BoolOf(true)))
		}
	}
	plan = hideArguments(plan, secret)
	return replaced(replaced(plan, "resource_changes", digest.ArrayOf(resources...)), "output_changes", outputs)
}

// markUnmarked marks the partly sensitive attributes whose other parts contain a secret too.
func markUnmarked(change digest.Value, secret func(digest.Value) bool) digest.Value {
	for _, key := range unionKeys(change.Get("before"), change.Get("after")) {
		if !marksOf(change).hide(key) {
			continue
		}
		if v := maskedValue(change, key); secret(v.Before) || secret(v.After) {
			change = replaced(change, unmarkedSecret, replaced(change.Get(unmarkedSecret), key, digest.BoolOf(true)))
		}
	}
	return change
}
