package terraform

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// Key is the secret for hashing hidden values. Without it, nobody can test a guess against such a hash. It may be
// empty.
type Key []byte

// Hash returns the keyed hash of some texts, or "" without a key.
func (k Key) Hash(texts ...string) string {
	if len(k) == 0 {
		return ""
	}
	mac := hmac.New(sha256.New, k)
	mac.Write(fmt.Appendf(nil, "%q", texts))
	return fmt.Sprintf("%.16x", mac.Sum(nil))
}

// ID tells keys apart. It is "" without a key.
func (k Key) ID() string { return fmt.Sprintf("%.8s", k.Hash("id")) }

// HashedValue has the hashes of a value that chant hides although Terraform does not mark it sensitive, so that two
// plans can still be compared.
type HashedValue struct {
	// Address is that of a resource or an action, or [OutputsAddress].
	Address string `json:"address"`
	Deposed string `json:"deposed,omitempty"`
	// Path is a top-level attribute or an output. It is empty for the identity of the existing object.
	Path string `json:"path,omitempty"`
	// Before and After are keyed hashes. They are empty without a key, and for a null or wholly unknown value.
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
	// Unknown says that the whole new value is known only after the apply.
	Unknown bool `json:"unknown,omitempty"`
	// HidesBefore and HidesAfter say that the plan shows the old or the new value only in part, or not at all.
	HidesBefore bool `json:"hidesBefore,omitempty"`
	HidesAfter  bool `json:"hidesAfter,omitempty"`
}

// OutputsAddress is the Address of an output's HashedValue.
const OutputsAddress = "output"

// Input is an output of another root that reaches a provider or a provisioner, whose arguments no plan shows. In a step
// that is not a root, it is a change whose values are hidden.
type Input struct {
	// Name is that of the output, or the address of the change.
	Name   string `json:"name"`
	Hidden bool   `json:"hidden,omitempty"`
	// Hash is a plain hash that starts with [HashPrefix] if the value cannot be secret. Otherwise it is a keyed hash, or
	// empty if there is no key or the plan has no value.
	Hash string `json:"hash,omitempty"`
	// Unread says that chant could not get the value, as when Terraform reads a remote state only during the apply.
	Unread bool `json:"unread,omitempty"`
	// Unknown says that the value depends on a member that has yet to apply.
	Unknown bool `json:"unknown,omitempty"`
	// UsedBy names a provider or a provisioner that the plan runs with the value. It is empty if the plan runs none.
	UsedBy string `json:"usedBy,omitempty"`
}

// IsUsed reports whether the value can affect the apply.
func (in Input) IsUsed() bool { return in.Hidden || in.UsedBy != "" }

// Describe says why no plan shows the value.
func (in Input) Describe() string {
	if in.Hidden {
		return "the change of `" + in.Name + "` is hidden"
	}
	return "`" + in.Name + "` reaches " + in.UsedBy
}

// IsKeyed reports whether the input's hash was made with a secret [Key].
func (in Input) IsKeyed() bool { return in.Hash != "" && !strings.HasPrefix(in.Hash, HashPrefix) }

// Uncomparable returns the inputs that the plan uses, and that have no hash. e may be nil.
func (e *Evidence) Uncomparable() (inputs []Input) {
	if e == nil {
		return nil
	}
	for _, in := range e.Inputs {
		if in.IsUsed() && in.Hash == "" && !in.Unknown {
			inputs = append(inputs, in)
		}
	}
	return inputs
}

// AddHashes sets Hashed and Key, and removes the unkeyed hashes of hidden values. Call it after [Evidence.AddComputed].
// plan has only Terraform's own marks, and shown is the same plan after [Conceal]. The hashes of different members differ.
func (e *Evidence) AddHashes(plan, shown digest.Value, volatile []string, member string, key Key) {
	h := hasher{key: key, member: member, volatile: compileVolatile(volatile)}
	byAddress := map[[2]string]*ResourceEvidence{}
	for i, r := range e.Resources {
		byAddress[[2]string{r.Address, r.Deposed}] = &e.Resources[i]
	}
	for i, resource := range items(plan.Get("resource_changes")) {
		at := HashedValue{Address: textOf(resource, "address"), Deposed: textOf(resource, "deposed")}
		h.resource(at, resource.Get("change"), shown.Get("resource_changes").At(i).Get("change"), byAddress[[2]string{at.Address, at.Deposed}])
	}
	for _, name := range ChangedOutputs(plan) {
		h.output(name, plan.Get("output_changes").Get(name), shown.Get("output_changes").Get(name))
	}
	for i, effect := range sideEffects(plan) {
		h.action(effect.Address, plan.Get("action_invocations").At(i), shown.Get("action_invocations").At(i))
	}
	e.Hashed = h.values
	if len(e.Hashed) > 0 {
		e.Key = key.ID()
	}
}

type hasher struct {
	key      Key
	member   string
	volatile volatileMatcher
	values   []HashedValue
}

// sides is a value before and after a change.
type sides struct {
	before digest.Value
	plannedValue
	marked bool
}

func sidesOf(change digest.Value, path string) sides {
	planned := plannedValue{change.Get("after").Get(path), change.Get("after_unknown").Get(path)}
	return sides{change.Get("before").Get(path), planned, marksOf(change).hide(path)}
}

// resource hashes the hidden values of one change. r is its evidence, or nil.
func (h *hasher) resource(at HashedValue, change, shown digest.Value, r *ResourceEvidence) {
	action, _, _ := actionOf(change.Get("actions")) // Part reports an unknown action
	written := attributes(action, change)
	var computed digest.Value
	// A computed version number can be the only sign that an update overwrites a sensitive value that someone has changed.
	if r != nil && (action == changeset.Replace || !slices.ContainsFunc(written, isSensitive)) {
		computed = r.Computed
	}
	if action == changeset.Replace {
		written = append(written, attributes(changeset.Create, change)...)
	}
	if r != nil && r.Object != "" && textOf(change.Get("before"), "region") != "" { // part of the object's identity
		written = append(written, changeset.Attribute{Path: "region"})
	}
	stable := h.volatile.without(at.Address, change.Get("before"))
	for _, path := range pathsOf(written) {
		at.Path = path
		h.add(at, sidesOf(change, path), sidesOf(shown, path), WithoutComputed(computed, path, stable.Get(path)))
	}
	if r != nil && r.Object != "" {
		h.object(r, stable, change, shown)
	}
}

func isSensitive(a changeset.Attribute) bool { return a.Sensitive }

func pathsOf(written []changeset.Attribute) (paths []string) {
	for _, a := range written {
		paths = append(paths, a.Path)
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// object replaces the identity of an object by a keyed hash, if it is made of hidden values.
func (h *hasher) object(r *ResourceEvidence, stable, change, shown digest.Value) {
	own := marksOf(change)
	identifying := stable.Keys()
	identity := hashOfValues(stable, own)
	switch {
	case hasUsableID(stable, own):
		identifying = []string{"id"}
		identity = ObjectHash(r.Address, textOf(stable, "id"))
	case r.Stable != "":
		identity = r.Stable
	}
	hidden := slices.ContainsFunc(identifying, func(path string) bool { return hidesBefore(sidesOf(change, path), sidesOf(shown, path)) })
	if hidden {
		r.Object = ""
		r.Stable = ""
	}
	if hidden || len(h.key) > 0 {
		h.values = append(h.values, HashedValue{Address: r.Address, Deposed: r.Deposed, Before: h.key.Hash(identity), HidesBefore: hidden})
	}
}

func (h *hasher) output(name string, change, shown digest.Value) {
	of := func(change digest.Value) sides {
		return sides{change.Get("before"), plannedValueOf(change), hides(change.Get("before_sensitive")) || hides(change.Get("after_sensitive"))}
	}
	h.add(HashedValue{Address: OutputsAddress, Path: name}, of(change), of(shown), digest.Value{})
}

func (h *hasher) action(address string, invocation, shown digest.Value) {
	change, _ := h.volatile.action(address, asCreation(invocation))
	shown, _ = h.volatile.action(address, asCreation(shown))
	for _, path := range pathsOf(attributes(changeset.Create, change)) {
		h.add(HashedValue{Address: address, Path: path}, sidesOf(change, path), sidesOf(shown, path), digest.Value{})
	}
}

// add hashes one value, unless Terraform marks it sensitive. compared is the part of the old value that counts.
func (h *hasher) add(at HashedValue, own, shown sides, compared digest.Value) {
	if own.marked {
		return
	}
	hash := func(texts ...string) string {
		return h.key.Hash(append([]string{h.member, at.Address, at.Path}, texts...)...)
	}
	if !compared.IsNull() {
		at.Before = hash(compared.String())
		at.HidesBefore = hidesBefore(own, shown)
	}
	after := knownParts(own.after, own.unknown)
	at.Unknown = after.IsNull() && hasTrue(own.unknown)
	if !after.IsNull() {
		at.After = hash(after.String())
		if hasTrue(own.unknown) {
			at.After = hash(after.String(), own.unknown.String())
		}
		at.HidesAfter = shown.marked || !own.after.Equal(shown.after)
	}
	if shown.marked || at.HidesBefore || at.HidesAfter || len(h.key) > 0 && at.Before+at.After != "" {
		h.values = append(h.values, at)
	}
}

func hidesBefore(own, shown sides) bool {
	return !own.marked && !own.before.IsNull() && (shown.marked || !own.before.Equal(shown.before))
}
