// Package changeset defines the change set: one document with the planned changes of everything that a change affects,
// whichever tool planned it. It computes and verifies the digests that approvals name.
//
// A member is one planned unit, such as a Terraform root, and an entry is its change to one resource. The package reads
// no tool's own plan format, and does no I/O.
package changeset

import (
	"slices"

	"github.com/chant-bot/chant/engine/digest"
)

// Schema is the $schema of every document, and Contract its version. Within a
// version fields are only added.
const (
	Schema   = "https://intentius.io/chant/schemas/workspace/change-set/v1/change-set.schema.json"
	Contract = 1
)

// Document is a change set. An approval of the whole run names Digest, which covers members, entries and side effects,
// but not the summary.
type Document struct {
	Schema      string        `json:"$schema"`
	Contract    int           `json:"contract"`
	Chant       string        `json:"chant,omitempty"` // version that composed it
	Digest      digest.Digest `json:"digest"`
	Members     []Member      `json:"members"`
	Entries     []Entry       `json:"entries"`
	SideEffects []SideEffect  `json:"sideEffects,omitempty"`
	Summary     Summary       `json:"summary"`
	Inexact     []Inexact     `json:"inexact,omitempty"`
}

// Status tells whether a member planned.
type Status string

// The two statuses of a member.
const (
	Planned Status = "planned"
	Failed  Status = "failed"
)

// Member is one planned unit, such as a Terraform root.
type Member struct {
	Member  string `json:"member"`
	Lexicon string `json:"lexicon"`
	Planner string `json:"planner"` // terraform, tofu, choudoufu, chant or warden
	Scope   string `json:"scope,omitempty"`
	Status  Status `json:"status"`
	Error   string `json:"error,omitempty"`
	// PlanDigest is the digest that an approval of this member alone names. It is nil if the member has no plan.
	PlanDigest *digest.Digest `json:"planDigest"`
	// Provisional marks a preview that was planned before the outputs that it reads were applied. No digest covers it, so
	// approving the document never approves it.
	Provisional  bool   `json:"provisional,omitempty"`
	NativeDigest string `json:"nativeDigest,omitempty"`
	Holes        []Hole `json:"holes"`
}

// Hole is a part of a plan that the planning tool could not read or decide. No entry describes its address.
type Hole struct {
	Address string `json:"address"`
	Type    string `json:"type,omitempty"`
	Reason  string `json:"reason"`
	// Extra has the fields that this version does not know, and known ones that were written as null or false. They are
	// hashed unchanged.
	Extra map[string]digest.Value `json:"-"`
}

// InputHole is the Type of a Hole for an upstream output whose value is not known yet.
const InputHole = "input"

// ReadsUnknown reports whether the member reads an output whose value is not known yet. An approval of the document
// then covers none of it.
func (m Member) ReadsUnknown() bool {
	return slices.ContainsFunc(m.Holes, func(h Hole) bool { return h.Type == InputHole })
}

// Entry is one resource change. Address and Deposed identify it in its member.
type Entry struct {
	Member     string       `json:"member"`
	Lexicon    string       `json:"lexicon"`
	Planner    string       `json:"planner"`
	Address    string       `json:"address"`
	Type       string       `json:"type"`
	Name       string       `json:"name,omitempty"`
	Index      digest.Value `json:"index,omitzero"` // string or integer
	Module     string       `json:"module,omitempty"`
	Deposed    string       `json:"deposed,omitempty"`
	ID         string       `json:"id,omitempty"`
	Action     Action       `json:"action"`
	Importing  bool         `json:"importing,omitempty"`
	Disruption string       `json:"disruption,omitempty"` // in-place, rolling, replace, destroy or unknown
	Region     string       `json:"region,omitempty"`
	Scope      string       `json:"scope,omitempty"`
	Attributes []Attribute  `json:"attributes"`

	Extra map[string]digest.Value `json:"-"` // as in Hole
}

// Forgets reports whether the change leaves an object running that is no longer managed. Terraform does that for
// a resource with destroy = false, also when it replaces one. Such a replacement has the disruption rolling.
func (e Entry) Forgets() bool {
	return e.Action == Forget || e.Action == Replace && e.Lexicon == "terraform" && e.Disruption == "rolling"
}

// Destroys reports whether the change deletes an object.
func (e Entry) Destroys() bool { return e.Action == Delete || e.Action == Replace && !e.Forgets() }

// Action is what happens to a resource.
type Action string

// The actions, in the order the summary counts them.
const (
	Create  Action = "create"
	Update  Action = "update"
	Replace Action = "replace"
	Delete  Action = "delete"
	Read    Action = "read"
	NoOp    Action = "no-op"
	Forget  Action = "forget"
)

// Attribute is a top-level attribute that the change writes. After is absent if Unknown is set, and both values are if
// Sensitive is.
type Attribute struct {
	Path              string       `json:"path"`
	Before            digest.Value `json:"before,omitzero"`
	After             digest.Value `json:"after,omitzero"`
	Unknown           bool         `json:"unknown,omitempty"`
	Sensitive         bool         `json:"sensitive,omitempty"`
	ForcesReplacement bool         `json:"forcesReplacement,omitempty"`

	Extra map[string]digest.Value `json:"-"` // as in Hole
}

// SideEffect is an action that an apply runs besides the changes. In a Part, its Member is empty.
type SideEffect struct {
	Member  string `json:"member,omitempty"`
	Address string `json:"address"`
	Type    string `json:"type"`
	Trigger string `json:"trigger,omitempty"`
	Event   string `json:"event,omitempty"`

	Extra map[string]digest.Value `json:"-"` // as in Hole
}

// Inexact is a number in a plan that canonical JSON rounds, so that no digest captures it exactly. Two plans with equal
// digests are equal only if their inexact numbers are too.
type Inexact struct {
	Member  string `json:"member"`
	Address string `json:"address"`
	Deposed string `json:"deposed,omitempty"`
	Path    string `json:"path"`
	Before  string `json:"before,omitempty"` // exact decimal text
	After   string `json:"after,omitempty"`
	// Sensitive reports that the values are withheld, so an equal digest does not prove that two plans are equal.
	Sensitive bool `json:"sensitive,omitempty"`
}

// Part is one member and its changes, as converted from a tool's plan.
type Part struct {
	Member      Member       `json:"member"`
	Entries     []Entry      `json:"entries"`
	SideEffects []SideEffect `json:"sideEffects,omitempty"`
	Inexact     []Inexact    `json:"inexact,omitempty"`
}

// Member is the member of that name.
func (d *Document) Member(name string) (Member, bool) {
	for i := range d.Members {
		if d.Members[i].Member == name {
			return d.Members[i], true
		}
	}
	return Member{}, false
}

// EntriesOf are the entries of one member, in document order.
func (d *Document) EntriesOf(member string) []Entry {
	return filter(d.Entries, func(e *Entry) bool { return e.Member == member })
}

// SideEffectsOf are the side effects of one member, in document order.
func (d *Document) SideEffectsOf(member string) []SideEffect {
	return filter(d.SideEffects, func(s *SideEffect) bool { return s.Member == member })
}

// InexactOf are the inexact numbers of one member, in document order.
func (d *Document) InexactOf(member string) []Inexact {
	return filter(d.Inexact, func(i *Inexact) bool { return i.Member == member })
}

// filter returns the items to keep, and copies no others. Entries are large, and a document is scanned once for each
// member.
func filter[T any](all []T, keep func(*T) bool) []T {
	var kept []T
	for i := range all {
		if keep(&all[i]) {
			kept = append(kept, all[i])
		}
	}
	return kept
}
