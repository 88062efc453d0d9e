package applygates

import (
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

// State says whether a gate lets its plan apply.
type State string

// The states of a gate.
const (
	Offered State = "offered" // the gate can be approved, but chant asks nobody to
	Closed  State = "closed"
	Open    State = "open"
)

// Gate is one gate of an apply or a release, with its state when it was last checked.
type Gate struct {
	Kind Kind   `json:"kind"`
	Op   string `json:"op"`
	Name string `json:"name"`
	// Base is the configured gate that a round's or a wave's gate is named after. Number is that round or wave.
	Base   string `json:"base,omitempty"`
	Number int    `json:"number,omitempty"`
	// Component is set if the gate is about one component. It is empty at the gate of all uncovered roots.
	Component string `json:"component,omitempty"`
	// Digest is that of the plan at the gate.
	Digest digest.Digest `json:"digest"`
	State  State         `json:"state"`

	// Approval is what opened the gate.
	Approval Approval `json:"approval,omitzero"`

	// Code, Reason and Missing say why the gate is closed. See [Explain] for Reason.
	Code    gate.Code   `json:"code,omitempty"`
	Reason  string      `json:"reason,omitempty"`
	Missing []gate.Need `json:"missing,omitempty"`
	// Unenforced names the settings that chant could not enforce when it first checked the gate. They keep the gate closed.
	Unenforced []string `json:"unenforced,omitempty"`
}

// Approval identifies the approved plan that opened a gate.
type Approval struct {
	// Digest is that of the approved plan. It differs from Gate.Digest if an earlier plan covers what is left to apply.
	Digest digest.Digest `json:"digest"`
	// Sources is the source hash that the approval named. Later checks need an approval with the same hash.
	Sources string   `json:"sources,omitempty"`
	By      []string `json:"by,omitempty"`
	// Approver is set if only this user's approval was used, as part of a quorum; see [record.Gate].
	Approver string `json:"approver,omitempty"`
}

// MembersOf returns the members of a plan, or nil for a nil plan.
func MembersOf(doc *changeset.Document) []string {
	if doc == nil {
		return nil
	}
	names := make([]string, len(doc.Members))
	for i, m := range doc.Members {
		names[i] = m.Member
	}
	return names
}

// Passed lists the approvals of the open gates for an apply record, each once.
func Passed(all []Gate) (passed []record.Gate) {
	for _, g := range all {
		same := func(p record.Gate) bool {
			sameGate := p.Op == g.Op && p.Gate == g.Name
			return sameGate && p.Digest == g.Approval.Digest && p.Approver == g.Approval.Approver
		}
		if g.State == Open && !slices.ContainsFunc(passed, same) {
			passed = append(passed, g.Record())
		}
	}
	return passed
}

// Record returns the approval of an open gate as the ledger stores it.
func (g Gate) Record() record.Gate {
	return record.Gate{Op: g.Op, Gate: g.Name, Digest: g.Approval.Digest, Sources: g.Approval.Sources, Approver: g.Approval.Approver}
}

// FromRecord is the inverse of [Gate.Record].
func FromRecord(kind Kind, r record.Gate) Gate {
	return Gate{Kind: kind, Op: r.Op, Name: r.Gate, Digest: r.Digest, State: Open, Approval: Approval{Digest: r.Digest, Sources: r.Sources, Approver: r.Approver}}
}
