package record

import (
	"cmp"

	"github.com/chant-bot/chant/engine/changeset"
)

// The actions of a [ResourceChange] that a change set does not have.
const (
	ActionImport = "import"
	ActionMove   = "move"
)

// Result is how one change to a resource ended.
type Result struct {
	Outcome Outcome `json:"outcome,omitempty"`
	Partly  Partly  `json:"partly,omitempty"`
}

// Partly is what an unfinished change is known to have done.
type Partly string

// The values of Partly. PartlyDestroyed and PartlyCreated each mean that only that half of a replacement happened.
const (
	PartlyDestroyed Partly = "destroyed"
	PartlyCreated   Partly = "created"
	PartlyTainted   Partly = "tainted"
	PartlyReplaced  Partly = "replaced" // by a tainted object
)

// ResultOf returns how one of the root's changes ended. Earlier releases recorded only the root's outcome.
func (r RootChanges) ResultOf(c ResourceChange) Result {
	if r.Outcome == OutcomeApplied {
		return Result{Outcome: OutcomeApplied}
	}
	return Result{Outcome: cmp.Or(c.Outcome, OutcomeUnknown), Partly: c.Partly}
}

// Effect returns the action that a planned one amounts to, given how far it got, or "" if it is not known to have done
// anything.
func (r Result) Effect(planned changeset.Action) changeset.Action {
	switch {
	case r.Outcome == OutcomeApplied:
		return planned
	case r.Partly == PartlyDestroyed:
		return changeset.Delete
	case r.Partly == PartlyReplaced:
		return changeset.Replace
	case r.Partly != "":
		return changeset.Create
	}
	return ""
}

// MayHaveApplied reports whether the change may have been made although it did not succeed, which only a later plan can
// tell. A cloud can finish a change after Terraform has stopped waiting for it.
func (r Result) MayHaveApplied() bool {
	failedWithoutTrace := r.Outcome == OutcomeFailed && r.Partly == ""
	return r.Outcome == OutcomeUnknown || failedWithoutTrace
}

// Describe returns the result in words.
func (r Result) Describe() string {
	words := string(r.Outcome)
	switch r.Outcome {
	case OutcomeNotStarted:
		words = "not started"
	case OutcomeUnknown:
		words = "outcome unknown"
	}
	switch r.Partly {
	case PartlyDestroyed:
		words += " after destroying the old object"
	case PartlyCreated:
		words += " after creating the new object"
	case PartlyReplaced:
		words += " after destroying the old object, leaving a tainted new one"
	case PartlyTainted:
		words += ", leaving a tainted object"
	}
	return words
}

// Entry returns the change as an entry without attributes.
func (c ResourceChange) Entry(root string) changeset.Entry {
	e := changeset.Entry{Member: root, Address: c.Address, Deposed: c.Deposed, Action: changeset.Action(c.Action)}
	if c.Action == ActionImport {
		e.Action = changeset.NoOp
		e.Importing = true
	}
	return e
}

// Key identifies a change within one plan of a root.
func (c ResourceChange) Key() string { return c.Action + " " + ChangeName(c.Address, c.Deposed) }
