package terraform

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// Resource is what the diff of a resource needs besides its entry in the change set. It has no sensitive values.
type Resource struct {
	Action changeset.Action `json:"action"`
	// Identity has the values that say what the object is, by path. It leaves out those that the plan writes.
	Identity map[string]digest.Value `json:"identity,omitempty"`
	// Omitted counts the other attributes of an object that is destroyed.
	Omitted int `json:"omitted,omitempty"`
	// Values are the attributes that are only partly sensitive, or the arguments of a data source.
	Values map[string]MaskedValue `json:"values,omitempty"`
	// Forcing has, for an attribute, the paths inside it that force the replacement.
	Forcing map[string][]string `json:"forcing,omitempty"`
	// Reason is Terraform's action_reason for destroying an instance whose block still exists.
	Reason string `json:"reason,omitempty"`
	// Undone are the attributes in which the plan undoes a change made outside Terraform.
	Undone []string `json:"undone,omitempty"`
	// Recreated says that the object is in the state, but the provider no longer finds it.
	Recreated bool `json:"recreated,omitempty"`
}

// UndoesDrift reports whether the change undoes something that was done outside Terraform.
func (r Resource) UndoesDrift() bool { return r.Recreated || len(r.Undone) > 0 }

func (r Resource) isEmpty() bool {
	return len(r.Identity)+r.Omitted+len(r.Values)+len(r.Forcing) == 0 && r.Reason == "" && !r.UndoesDrift()
}

func resources(plan digest.Value) map[string]Resource {
	drift := map[string]digest.Value{}
	for _, resource := range items(plan.Get("resource_drift")) {
		if textOf(resource, "deposed") == "" {
			drift[textOf(resource, "address")] = resource.Get("change")
		}
	}
	all := map[string]Resource{}
	for _, resource := range items(plan.Get("resource_changes")) {
		address := textOf(resource, "address")
		if r := resourceOf(resource, drift[address]); !r.isEmpty() {
			all[address] = r
		}
	}
	if len(all) == 0 {
		return nil
	}
	return all
}

func resourceOf(resource, drift digest.Value) Resource {
	change := resource.Get("change")
	action, _, err := actionOf(change.Get("actions"))
	if err != nil || textOf(resource, "deposed") != "" || action == changeset.NoOp && change.Get("importing").IsNull() {
		return Resource{}
	}
	written := attributes(action, change)
	if action == changeset.Read {
		written = attributes(changeset.Create, change)
	}
	r := Resource{Action: action, Values: maskedValues(action, change, written), Forcing: nestedForcing(change), Undone: undone(drift, change, written)}
	r.Recreated = action == changeset.Create && !drift.IsAbsent() && drift.Get("after").IsNull()
	if action != changeset.Read && !isStateOnly(textOf(resource, "type")) {
		r.Identity, r.Omitted = identity(action, change)
	}
	switch reason := textOf(resource, "action_reason"); reason {
	case "delete_because_count_index", "delete_because_each_key", "delete_because_wrong_repetition", "delete_because_no_move_target":
		r.Reason = reason
	}
	return r
}

func nestedForcing(change digest.Value) map[string][]string {
	all := map[string][]string{}
	for _, path := range items(change.Get("replace_paths")) {
		key, _ := path.At(0).Text()
		if text := pathText(path, marksOf(change)); len(text) > len(key) {
			all[key] = append(all[key], text)
		}
	}
	return all
}

// pathText formats a path. It stops at a sensitive value, whose keys are secret too, and at a set, whose keys are its
// elements.
func pathText(path digest.Value, m marks) string {
	var text strings.Builder
	for _, step := range items(path) {
		key, isKey := step.Text()
		index, err := strconv.Atoi(step.String())
		switch {
		case isKey && !m.hideWhole(digest.Object):
			text.WriteString(keyText(key))
			m = m.field(key)
		case err == nil && !m.hideWhole(digest.Array):
			text.WriteString("[" + step.String() + "]")
			m = m.element(index)
		default:
			return strings.TrimPrefix(text.String(), ".")
		}
	}
	return strings.TrimPrefix(text.String(), ".")
}

var plainKey = regexp.MustCompile(`^[\w-]+$`)

func keyText(key string) string {
	if plainKey.MatchString(key) {
		return "." + key
	}
	return "[" + strconv.Quote(key) + "]"
}
