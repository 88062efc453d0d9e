// Package lifecycle defines the document that `chant lifecycle plan --json` prints, and converts it
// to and from a change set.
package lifecycle

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// Plan is the plan of a project's steps other than Terraform roots.
type Plan struct {
	Env     string  `json:"env"`
	Entries []Entry `json:"entries"`
}

// Entry is one resource, or something that could not be planned.
type Entry struct {
	// Name is MEMBER/ADDRESS, since two members may use one address.
	Name       string   `json:"name"`
	Type       string   `json:"type,omitempty"`
	Lexicon    string   `json:"lexicon"`
	PhysicalID string   `json:"physicalId,omitempty"`
	Action     string   `json:"action"` // create, update, delete, noop or unobserved
	Evidence   Evidence `json:"evidence"`
	Ownership  string   `json:"ownership"` // owned or unknown
	Deltas     []Delta  `json:"deltas,omitempty"`

	Disruption        string   `json:"disruption,omitempty"`
	DisruptionBecause []string `json:"disruptionBecause,omitempty"`
	UnobservedReason  string   `json:"unobservedReason,omitempty"`
}

// Evidence says where a resource was found.
type Evidence struct {
	Declared   bool `json:"declared"`
	InSnapshot bool `json:"inSnapshot"`
	Live       bool `json:"live"`
	Observed   bool `json:"observed"`
}

// Delta is a changed value. A sensitive one has no values, and an unknown one no new value.
type Delta struct {
	Path      string       `json:"path"`
	OldValue  digest.Value `json:"oldValue,omitzero"`
	NewValue  digest.Value `json:"newValue,omitzero"`
	Sensitive bool         `json:"sensitive,omitempty"`
	Unknown   bool         `json:"unknown,omitempty"`
}

// Of converts a change set, and sorts its entries by name.
func Of(env string, doc *changeset.Document) Plan {
	p := Plan{Env: env, Entries: []Entry{}}
	for _, e := range doc.Entries {
		p.Entries = append(p.Entries, entry(e))
	}
	for _, m := range doc.Members {
		for _, h := range m.Holes {
			p.Entries = append(p.Entries, Entry{
				Name: m.Member + "/" + h.Address, Type: h.Type, Lexicon: m.Lexicon, Action: "unobserved",
				Evidence: Evidence{Declared: true}, Ownership: "unknown", UnobservedReason: h.Reason,
			})
		}
	}
	slices.SortStableFunc(p.Entries, func(a, b Entry) int { return cmp.Compare(a.Name, b.Name) })
	return p
}

func entry(e changeset.Entry) Entry {
	out := Entry{
		Name: e.Member + "/" + e.Address, Type: e.Type, Lexicon: e.Lexicon, PhysicalID: e.ID, Action: string(e.Action), Ownership: "unknown",
		Evidence: Evidence{Declared: true, Live: e.Action != changeset.Create, Observed: true},
	}
	switch e.Action {
	case changeset.Update:
		out.Disruption = e.Disruption
	case changeset.Replace:
		out.Action, out.Disruption = "update", "replace"
	case changeset.Delete, changeset.Forget: // the format cannot say that a resource is retained
		out.Action, out.Ownership, out.Evidence.Declared = "delete", "owned", false
	case changeset.NoOp, changeset.Read:
		out.Action = "noop"
	}
	for _, a := range e.Attributes {
		out.Deltas = append(out.Deltas, Delta{Path: a.Path, OldValue: a.Before, NewValue: a.After, Sensitive: a.Sensitive, Unknown: a.Unknown})
		if a.ForcesReplacement {
			out.DisruptionBecause = append(out.DisruptionBecause, a.Path)
		}
	}
	return out
}
