package terraform

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// Evidence is what comparing two plans needs and the change-set document lacks. It is stored
// with an approval, and holds no sensitive value.
type Evidence struct {
	Resources  []ResourceEvidence `json:"resources,omitempty"`
	Outputs    []ValueEvidence    `json:"outputs,omitempty"` // those that change
	Downloads  []Download         `json:"downloads,omitempty"`
	Objections []Objection        `json:"objections,omitempty"`
	// Actions has every invocation, even one without arguments. It is empty in old approvals.
	Actions []ActionEvidence `json:"actions,omitempty"`
	// Overlay has a hash of each upstream output that the plan took from the upstream's plan, by component.output.
	Overlay map[string]string `json:"overlay,omitempty"`
	// Preview is set if some of those outputs had stand-ins.
	Preview *Preview `json:"preview,omitempty"`
	// Produced has, for a plan that follows an approved preview, the real values of those outputs by component.output. It
	// is not part of the sources' hash.
	Produced map[string]digest.Value `json:"produced,omitempty"`
	// Hashed has the hashes of hidden values, for a root that reads a secret output. Key is the [Key.ID] of the key for
	// those hashes, and for the keyed ones in Inputs.
	Hashed []HashedValue `json:"hashed,omitempty"`
	Key    string        `json:"key,omitempty"`
	Inputs []Input       `json:"inputs,omitempty"`
	// AtGate is set if the plan was made during an apply, not as a preview, and has [Evidence.Uncomparable] inputs.
	// Only the approval of such a plan accepts those inputs.
	AtGate bool `json:"atGate,omitempty"`
	// Changed has the changed input files of all members. It is set only in one extra Evidence that belongs to no member;
	// see cover.Side.ChangedInputs.
	Changed map[string][]string `json:"changed,omitempty"`
}

// ResourceEvidence adds to the document's entry with the same address and deposed key.
type ResourceEvidence struct {
	Address string `json:"address"`
	Deposed string `json:"deposed,omitempty"`
	// Object identifies the existing object: its ID, or a hash if it has none that may be shown.
	Object string `json:"object,omitempty"`
	// Values are the attributes with unknown or volatile parts, and those that a replacement does
	// not change.
	Values []ValueEvidence `json:"values,omitempty"`
	// Computed marks, for an update or a replacement, the attributes that the provider sets and that do not identify the object.
	Computed digest.Value `json:"computed,omitzero"`
	// Stable identifies a replaced object that has no usable ID: it is the hash of the old values without the computed
	// ones. It is set only together with Computed.
	Stable string `json:"stable,omitempty"`
}

// ValueEvidence is a top-level attribute or an output.
type ValueEvidence struct {
	Path string `json:"path"`
	// Before is set for an output. For a volatile attribute, it is the old value without its
	// volatile parts.
	Before digest.Value `json:"before,omitzero"`
	// After has null wherever Unknown, a tree of the same shape, has true.
	After     digest.Value `json:"after,omitzero"`
	Unknown   digest.Value `json:"unknown,omitzero"`
	Sensitive bool         `json:"sensitive,omitempty"`
	Volatile  bool         `json:"volatile,omitempty"`
}

// HashPrefix starts a text that replaces a value which is not stored.
const HashPrefix = "sha256:"

func hashOf(text string) string { return fmt.Sprintf("%s%x", HashPrefix, sha256.Sum256([]byte(text))) }

// ObjectHash identifies the object with an ID at an address, without showing the ID.
func ObjectHash(address, id string) string { return hashOf(address + " " + id) }

// OutputHash identifies the value of an output that is not secret.
func OutputHash(value digest.Value) string { return hashOf(value.String()) }

// EvidenceOf reads the evidence of a plan, after Volatile. shown is the same plan with the marks
// that Hide or HideWhere added.
func EvidenceOf(plan, shown digest.Value, volatile []string, downloads []Download) *Evidence {
	match := compileVolatile(volatile)
	e := &Evidence{Downloads: markPinned(plan, downloads), Actions: actionEvidence(shown, match)}
	for i, resource := range items(shown.Get("resource_changes")) {
		r := resourceEvidence(resource, marksOf(plan.Get("resource_changes").At(i).Get("change")), match)
		if r.Object != "" || len(r.Values) > 0 {
			e.Resources = append(e.Resources, r)
		}
	}
	for _, o := range outputChanges(shown) {
		v := ValueEvidence{Path: o.Name, Before: o.Before, After: o.After, Sensitive: o.Sensitive}
		if o.Unknown && !o.Sensitive {
			v.setPlanned(plannedValueOf(shown.Get("output_changes").Get(o.Name)))
		}
		e.Outputs = append(e.Outputs, v)
	}
	return e
}

func (v *ValueEvidence) setPlanned(p plannedValue) {
	v.Unknown = p.unknown
	if p.unknown.Kind() != digest.Bool {
		v.After = knownParts(p.after, p.unknown)
	}
}

// resourceEvidence returns the evidence for one change. own are the sensitive marks that Terraform itself set, because an
// ID that only chant hides can still be hashed.
func resourceEvidence(resource digest.Value, own marks, volatile volatileMatcher) ResourceEvidence {
	r := ResourceEvidence{Address: textOf(resource, "address"), Deposed: textOf(resource, "deposed")}
	change := resource.Get("change")
	action, disruption, _ := actionOf(change.Get("actions")) // Part reports an unknown action
	if action == changeset.Read || action == changeset.NoOp && change.Get("importing").IsNull() {
		return r
	}
	before := change.Get("before")
	stable := volatile.without(r.Address, before)
	if !before.IsNull() {
		r.Object = objectOf(r.Address, stable, own, marksOf(change))
	}
	written := attributes(action, change)
	for _, a := range written {
		v := ValueEvidence{Path: a.Path}
		if !a.Unknown || a.Sensitive {
			continue
		}
		v.setPlanned(plannedValue{change.Get("after").Get(a.Path), change.Get("after_unknown").Get(a.Path)})
		v.Volatile = !digest.Equal(stable.Get(a.Path), before.Get(a.Path))
		if v.Volatile {
			v.Before = stable.Get(a.Path)
		}
		if v.Volatile || !v.After.IsAbsent() {
			r.Values = append(r.Values, v)
		}
	}
	if action == changeset.Replace && disruption != "replace" { // only a create remains if the apply stops half way
		for _, a := range attributes(changeset.Create, change) {
			if !slices.ContainsFunc(written, func(w changeset.Attribute) bool { return w.Path == a.Path }) {
				r.Values = append(r.Values, ValueEvidence{Path: a.Path, After: a.After, Sensitive: a.Sensitive})
			}
		}
	}
	return r
}

func objectOf(address string, before digest.Value, own, shown marks) string {
	switch id := textOf(before, "id"); {
	case !hasUsableID(before, own):
		return hashOfValues(before, own)
	case shown.hide("id"):
		return ObjectHash(address, id)
	default:
		return id
	}
}

func hasUsableID(before digest.Value, own marks) bool {
	return textOf(before, "id") != "" && !own.hide("id")
}

func hashOfValues(before digest.Value, own marks) string {
	values := map[string]digest.Value{}
	for _, key := range before.Keys() {
		if !own.hide(key) && !before.Get(key).IsNull() {
			values[key] = before.Get(key)
		}
	}
	return hashOf(digest.ObjectOf(values).String())
}

// Masked returns the evidence with hashes in place of secrets: each text for which secret is true, and each part of a
// value that replace finds.
func (e *Evidence) Masked(secret func(key, text string) bool, replace func(digest.Value, func(string) string) digest.Value) *Evidence {
	if e == nil {
		return nil
	}
	maskValue := func(key string, v digest.Value) digest.Value { return masked(key, replace(v, hashOf), secret) }
	mask := func(values []ValueEvidence) []ValueEvidence {
		values = slices.Clone(values)
		for i, v := range values {
			values[i].Before = maskValue(v.Path, v.Before)
			values[i].After = maskValue(v.Path, v.After)
		}
		return values
	}
	out := &Evidence{
		Outputs: mask(e.Outputs), Downloads: e.Downloads, Objections: e.Objections, Overlay: e.Overlay,
		Hashed: e.Hashed, Key: e.Key, Inputs: e.Inputs, AtGate: e.AtGate,
		Preview: e.Preview.masked(maskValue), Produced: maskEach(e.Produced, maskValue),
	}
	for _, r := range e.Resources {
		r.Values = mask(r.Values)
		if secret("id", r.Object) {
			r.Object = hashOf(r.Object)
		}
		out.Resources = append(out.Resources, r)
	}
	for _, a := range e.Actions {
		a.Values = mask(a.Values)
		out.Actions = append(out.Actions, a)
	}
	return out
}

func masked(key string, v digest.Value, secret func(key, text string) bool) digest.Value {
	switch text, isText := v.Text(); {
	case isText && secret(key, text):
		return digest.StringOf(hashOf(text))
	case v.Kind() == digest.Object:
		fields := map[string]digest.Value{}
		for i, name := range v.Keys() {
			fields[name] = masked(name, v.At(i), secret)
		}
		return digest.ObjectOf(fields)
	case v.Kind() == digest.Array:
		list := items(v)
		for i := range list {
			list[i] = masked(key, list[i], secret)
		}
		return digest.ArrayOf(list...)
	}
	return v
}
