package terraform

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/internal/computed"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

// Refresh says how the cloud differed from a state when a plan read all of it. It has no values.
type Refresh struct {
	// Drift is a hash of the differences that could change what a plan does, or "" if there are none.
	Drift string `json:"drift,omitempty"`
	// Mattered reports that the plan's own changes involved a refreshed value, even one that does not count as drift.
	Mattered bool `json:"mattered,omitempty"`
	// Stale has the attributes that the refresh changed, even harmlessly. They are keyed by the hash of the instance's
	// address, and by that of the address without instance keys.
	Stale map[string][]string `json:"stale,omitempty"`
}

// RefreshOf reads a plan that refreshed. It calls schemas, which returns the output of `providers schema -json`,
// only if that can show a difference to be harmless.
func RefreshOf(plan digest.Value, schemas func() digest.Value) Refresh {
	r := Refresh{Stale: map[string][]string{}}
	var changed []digest.Value
	for _, resource := range items(plan.Get("resource_drift")) {
		if textOf(resource, "mode") != "managed" {
			continue
		}
		before := resource.Get("change").Get("before")
		after := resource.Get("change").Get("after")
		address := storedAddress(resource)
		for _, key := range unionKeys(before, after) {
			if !digest.Equal(before.Get(key), after.Get(key)) {
				r.addStale(address, key)
				r.addStale(states.WithoutKeys(address), key)
			}
		}
		if after.IsNull() || !digest.Equal(normalised(before), normalised(after)) {
			changed = append(changed, resource)
		}
	}
	r.Mattered = !r.Suffices(plan)
	if len(changed) > 0 {
		r.Drift = driftOf(changed, schemas())
	}
	return r
}

// Clean reports whether other plans may try to do without a refresh.
func (r Refresh) Clean() bool { return r.Drift == "" && !r.Mattered }

func (r Refresh) addStale(address, attribute string) {
	key := hashOf(address)
	if !slices.Contains(r.Stale[key], attribute) {
		r.Stale[key] = append(r.Stale[key], attribute)
	}
}

// storedAddress is the address that a resource has in the state, whatever the plan moves.
func storedAddress(resource digest.Value) string {
	if previous := textOf(resource, "previous_address"); previous != "" {
		return previous
	}
	return textOf(resource, "address")
}

// driftOf hashes the objects in which a refresh changed a value that is not merely computed by the provider. It returns
// "" if there are none.
func driftOf(changed []digest.Value, schemas digest.Value) string {
	var lines []string
	for _, resource := range changed {
		types := schemas.Get("provider_schemas").Get(textOf(resource, "provider_name")).Get("resource_schemas")
		mask := computed.Mask(types.Get(textOf(resource, "type")).Get("block"))
		before := normalised(computed.Without(resource.Get("change").Get("before"), mask))
		after := resource.Get("change").Get("after")
		now := normalised(computed.Without(after, mask))
		if after.IsNull() || !digest.Equal(before, now) {
			lines = append(lines, storedAddress(resource)+" "+now.String())
		}
	}
	if len(lines) == 0 {
		return ""
	}
	slices.Sort(lines)
	return hashOf(strings.Join(lines, "\n"))
}

// normalised removes the differences that providers cause by themselves in a refresh: null becoming a zero value, and
// reformatted JSON.
func normalised(v digest.Value) digest.Value {
	if text, ok := v.Text(); ok {
		if inner, err := digest.Decode([]byte(text)); err == nil && inner.Len() > 0 {
			return digest.StringOf(inner.String())
		}
	}
	switch {
	case v.Kind() == digest.Object:
		fields := map[string]digest.Value{}
		for i, key := range v.Keys() {
			if field := normalised(v.At(i)); !field.IsNull() {
				fields[key] = field
			}
		}
		v = digest.ObjectOf(fields)
	case v.Kind() == digest.Array:
		list := items(v)
		for i := range list {
			list[i] = normalised(list[i])
		}
		v = digest.ArrayOf(list...)
	}
	if isBlank(v) || v.String() == "false" || v.String() == "0" {
		return digest.NullValue()
	}
	return v
}

// Suffices reports whether a plan's changes neither overwrite nor read a stale value. After a Clean refresh,
// such a plan has the same changes with a refresh as without one.
func (r Refresh) Suffices(plan digest.Value) bool {
	renamed := map[string]string{}
	for _, resource := range items(plan.Get("resource_changes")) {
		address := storedAddress(resource)
		renamed[states.WithoutKeys(textOf(resource, "address"))] = states.WithoutKeys(address)
		if overwrites(resource.Get("change"), r.Stale[hashOf(address)]) {
			return false
		}
	}
	for _, read := range items(plan.Get("relevant_attributes")) {
		stale := r.Stale[hashOf(renamed[states.WithoutKeys(textOf(read, "resource"))])]
		attribute, named := read.Get("attribute").At(0).Text()
		if len(stale) > 0 && (!named || slices.Contains(stale, attribute)) {
			return false
		}
	}
	return true
}

// overwrites reports whether a change depends on the old value of one of the stale attributes.
func overwrites(change digest.Value, stale []string) bool {
	action, _, _ := actionOf(change.Get("actions")) // Part reports an unknown action
	if len(stale) == 0 || action == changeset.NoOp {
		return false
	}
	isStale := func(a changeset.Attribute) bool { return slices.Contains(stale, a.Path) }
	// An update of an object without an ID depends on all old values, because they identify the object.
	return action != changeset.Update || !hasUsableID(change.Get("before"), marksOf(change)) || slices.ContainsFunc(attributes(action, change), isStale)
}

// RefreshesAll reports whether a plan reads every object of its state. Terraform skips one that it forgets.
func RefreshesAll(plan digest.Value) bool {
	return !slices.ContainsFunc(items(plan.Get("resource_changes")), func(resource digest.Value) bool {
		return strings.Contains(resource.Get("change").Get("actions").String(), `"forget"`)
	})
}
