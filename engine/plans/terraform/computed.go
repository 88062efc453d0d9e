package terraform

import (
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/internal/computed"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

// builtIn is the provider of terraform_data, whose values no refresh changes.
const builtIn = "terraform.io/builtin/terraform"

// NeedsSchemas reports whether [Evidence.AddComputed] has a use for the providers' schemas.
func NeedsSchemas(plan digest.Value) bool { return len(replacements(plan)) > 0 }

func replacements(plan digest.Value) map[string]digest.Value {
	found := map[string]digest.Value{}
	for _, resource := range items(plan.Get("resource_changes")) {
		action, _, _ := actionOf(resource.Get("change").Get("actions")) // Part reports an unknown action
		if action == changeset.Replace && textOf(resource, "provider_name") != builtIn {
			found[textOf(resource, "address")] = resource
		}
	}
	return found
}

// WithoutComputed returns the value of an attribute without the parts that mask, a ResourceEvidence.Computed, marks.
func WithoutComputed(mask digest.Value, attribute string, v digest.Value) digest.Value {
	return computed.AttributeWithout(v, mask.Get(attribute))
}

// AddComputed sets [ResourceEvidence.Computed] for each update and replacement, and Stable for replacements. plan and
// volatile are as for [EvidenceOf], and schemas is the output of `providers schema -json`. A resource type that schemas
// lacks has no computed values.
func (e *Evidence) AddComputed(plan, schemas digest.Value, volatile []string) {
	e.addRecomputed(plan)
	if schemas.IsNull() {
		return
	}
	match := compileVolatile(volatile)
	replaced := replacements(plan)
	for i := range e.Resources {
		r := &e.Resources[i]
		resource, found := replaced[r.Address]
		if !found || r.Deposed != "" {
			continue
		}
		types := schemas.Get("provider_schemas").Get(textOf(resource, "provider_name")).Get("resource_schemas")
		r.Computed = computed.Mask(types.Get(textOf(resource, "type")).Get("block"))
		before := match.without(r.Address, resource.Get("change").Get("before"))
		own := marksOf(resource.Get("change"))
		if !r.Computed.IsAbsent() && !hasUsableID(before, own) {
			r.Stable = hashOfValues(computed.Without(before, r.Computed), own)
		}
	}
}

// addRecomputed marks the values that an update leaves to the provider, such as a version or the time of the last
// change. It needs no schemas, which would slow down most plans.
func (e *Evidence) addRecomputed(plan digest.Value) {
	updates := map[string]digest.Value{}
	for _, resource := range items(plan.Get("resource_changes")) {
		action, _, _ := actionOf(resource.Get("change").Get("actions")) // Part reports an unknown action
		if action == changeset.Update && textOf(resource, "provider_name") != builtIn {
			updates[textOf(resource, "address")] = resource.Get("change")
		}
	}
	if len(updates) == 0 {
		return
	}
	blocks := map[string]digest.Value{}
	addBlocks(blocks, "", plan.Get("configuration").Get("root_module"))
	for i := range e.Resources {
		r := &e.Resources[i]
		change, isUpdate := updates[r.Address]
		block, declared := blocks[states.WithoutKeys(r.Address)]
		if isUpdate && declared && r.Deposed == "" {
			r.Computed = computed.MaskOf(recomputed(change, block.Get("expressions")))
		}
	}
}

// addBlocks adds the resource blocks of a module and of those that it calls, by address.
func addBlocks(blocks map[string]digest.Value, prefix string, module digest.Value) {
	for _, block := range items(module.Get("resources")) {
		blocks[prefix+textOf(block, "address")] = block
	}
	calls := module.Get("module_calls")
	for i, name := range calls.Keys() {
		addBlocks(blocks, prefix+"module."+name+".", calls.At(i).Get("module"))
	}
}

// recomputed returns the attributes that become unknown although no argument sets them. It leaves out lists and
// objects, because a plan does not show the dynamic blocks that may set those.
func recomputed(change, arguments digest.Value) (names []string) {
	unknown := change.Get("after_unknown")
	for i, name := range unknown.Keys() {
		whole, _ := unknown.At(i).Bool()
		old := change.Get("before").Get(name)
		if whole && arguments.Get(name).IsAbsent() && old.Kind() != digest.Array && old.Kind() != digest.Object {
			names = append(names, name)
		}
	}
	return names
}
