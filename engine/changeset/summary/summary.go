// Package summary groups the members of a change set that take the same change, and names
// everything that is destroyed, forgotten, imported, triggered or not planned.
//
// Two changes are the same if their types, actions, addresses and values are equal once instance
// keys are removed and the member's own name is replaced by a placeholder. A summary contains
// no attribute values.
package summary

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// Schema is the $schema of every summary, and Contract its version.
const (
	Schema   = "https://intentius.io/chant/schemas/workspace/plan-summary/v1/plan-summary.schema.json"
	Contract = 1
)

// Unit is what a summary groups.
type Unit string

// A document with one member is grouped by resource instance, any other by member.
const (
	ByMember   Unit = "member"
	ByInstance Unit = "instance"
)

// Summary is the grouped form of a change set.
type Summary struct {
	Schema    string        `json:"$schema"`
	Contract  int           `json:"contract"`
	ChangeSet digest.Digest `json:"changeSet"`
	Unit      Unit          `json:"unit"`
	// Units counts the members, including failed ones, or the instances that change.
	Units       int                    `json:"units"`
	Groups      []Group                `json:"groups"`
	Failed      []Failure              `json:"failed"`
	Destroys    []Resource             `json:"destroys"` // deletes and replacements
	Imports     []Resource             `json:"imports"`
	Forgets     []Resource             `json:"forgets"`
	SideEffects []changeset.SideEffect `json:"sideEffects"`
	Holes       []Hole                 `json:"holes"`
}

// Group is the units that take the same changes. Failed members are in no group.
type Group struct {
	ID       string   `json:"id"`                 // equal for equal changes, in any document
	Resource string   `json:"resource,omitempty"` // the address that the instances share
	Units    []string `json:"units"`
	// Outlier marks a single unit that differs from the others.
	Outlier     bool     `json:"outlier"`
	NoChanges   bool     `json:"noChanges"`
	Provisional bool     `json:"provisional,omitempty"`
	Changes     []Change `json:"changes"`
	// Extends is the ID of the largest group with changes, if this group has all of that group's changes. Plus then lists
	// the further ones.
	Extends     string                 `json:"extends,omitempty"`
	Plus        []Change               `json:"plus,omitempty"`
	Destroys    []Resource             `json:"destroys"`
	SideEffects []changeset.SideEffect `json:"sideEffects"`
}

// Change is a change that each unit of a group takes Count times.
type Change struct {
	Line   string           `json:"line"`
	Action changeset.Action `json:"action"`
	Count  int              `json:"count"`
	// DiffersFrom is the ID of the largest group with changes, if that group takes the same action at this address with
	// other values. DiffersIn names the attributes that differ.
	DiffersFrom string   `json:"differsFrom,omitempty"`
	DiffersIn   []string `json:"differsIn,omitempty"`
}

// Resource names an entry.
type Resource struct {
	Member  string           `json:"member"`
	Address string           `json:"address"`
	Type    string           `json:"type"`
	Action  changeset.Action `json:"action,omitempty"`
	Deposed string           `json:"deposed,omitempty"`
}

// Failure is a member that did not plan.
type Failure struct {
	Member string `json:"member"`
	Scope  string `json:"scope,omitempty"`
	Reason string `json:"reason"`
}

// Hole is something that a member's planner could not read.
type Hole struct {
	Member  string `json:"member"`
	Address string `json:"address"`
	Type    string `json:"type,omitempty"`
	Reason  string `json:"reason"`
}

// Of summarises a document. It does not verify the digest.
func Of(doc *changeset.Document) Summary {
	s := Summary{
		Schema: Schema, Contract: Contract, ChangeSet: doc.Digest, Unit: ByMember, Units: len(doc.Members),
		Failed: []Failure{}, Destroys: []Resource{}, Imports: []Resource{}, Forgets: []Resource{}, Holes: []Hole{},
		SideEffects: append([]changeset.SideEffect{}, doc.SideEffects...),
	}
	for _, m := range doc.Members {
		if m.Status == changeset.Failed {
			s.Failed = append(s.Failed, Failure{m.Member, m.Scope, cmp.Or(m.Error, "the member failed to plan")})
		}
		for _, h := range m.Holes {
			s.Holes = append(s.Holes, Hole{m.Member, h.Address, h.Type, h.Reason})
		}
	}
	for i := range doc.Entries {
		e := &doc.Entries[i]
		if e.Destroys() {
			s.Destroys = append(s.Destroys, resourceOf(e))
		}
		if e.Importing {
			s.Imports = append(s.Imports, Resource{Member: e.Member, Address: e.Address, Type: e.Type, Action: e.Action})
		}
		if e.Forgets() {
			s.Forgets = append(s.Forgets, Resource{Member: e.Member, Address: e.Address, Type: e.Type, Deposed: e.Deposed})
		}
	}
	sortResources(s.Destroys)
	sortResources(s.Imports)
	sortResources(s.Forgets)
	sortEffects(s.SideEffects)
	var units []*unit
	if len(doc.Members) == 1 {
		units = instanceUnits(doc)
		s.Unit, s.Units = ByInstance, len(units)
	} else {
		units = memberUnits(doc)
	}
	s.Groups = groupsOf(units)
	return s
}

func resourceOf(e *changeset.Entry) Resource {
	return Resource{Member: e.Member, Address: e.Address, Type: e.Type, Action: e.Action, Deposed: e.Deposed}
}

func sortResources(list []Resource) {
	slices.SortStableFunc(list, func(a, b Resource) int {
		return cmp.Or(digest.Compare(a.Member, b.Member), digest.Compare(a.Address, b.Address), digest.Compare(a.Deposed, b.Deposed))
	})
}

func sortEffects(list []changeset.SideEffect) {
	slices.SortStableFunc(list, func(a, b changeset.SideEffect) int {
		return cmp.Or(digest.Compare(a.Member, b.Member), digest.Compare(a.Address, b.Address), digest.Compare(a.Trigger, b.Trigger))
	})
}
