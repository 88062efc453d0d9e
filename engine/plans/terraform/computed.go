package terraform

import (
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/internal/computed"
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

// AddComputed sets Computed and Stable for each replacement. plan and volatile are as for [EvidenceOf], and
// schemas is the output of `providers schema -json`. A type that it lacks has no computed values.
func (e *Evidence) AddComputed(plan, schemas digest.Value, volatile []string) {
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
