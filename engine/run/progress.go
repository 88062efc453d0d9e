package run

import (
	"cmp"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
)

// Progress is what a driver has seen of the resources of a step that did not succeed. The zero value knows nothing.
type Progress struct {
	// Resources has the operations seen on each resource, by record.ChangeName. Rest is the outcome of all operations that
	// are not listed.
	Resources map[string]Operations `json:"resources,omitempty"`
	Rest      record.Outcome        `json:"rest,omitempty"`
	// State has the objects that Terraform manages after the step. Unread reports that they are not known.
	State  map[string]Object `json:"state,omitzero"`
	Unread bool              `json:"unread,omitempty"`
}

// Operations has the operations that have started on one resource, by action. A replacement has two: a create and a
// delete.
type Operations map[changeset.Action]Operation

// Whole is the action of an operation that is the entire planned change.
const Whole changeset.Action = "whole"

// Operation is one write to a resource.
type Operation struct {
	Outcome record.Outcome `json:"outcome"`
	Took    string         `json:"took,omitempty"`
}

// Object is a resource instance in a state.
type Object struct {
	Tainted bool `json:"tainted,omitempty"`
}

// Set adds or replaces an operation.
func (p *Progress) Set(name string, action changeset.Action, op Operation) {
	if p.Resources == nil {
		p.Resources = map[string]Operations{}
	}
	if p.Resources[name] == nil {
		p.Resources[name] = Operations{}
	}
	p.Resources[name][action] = op
}

// End sets the outcome of a resource's whole change.
func (p *Progress) End(name string, outcome record.Outcome) {
	p.Set(name, Whole, Operation{Outcome: outcome})
}

// LoseProcess makes the outcome of each unfinished operation unknown.
func (p *Progress) LoseProcess() {
	for _, operations := range p.Resources {
		for action, op := range operations {
			if op.Outcome == record.OutcomeFailed {
				operations[action] = Operation{Outcome: record.OutcomeUnknown, Took: op.Took}
			}
		}
	}
}

// LoseOutput is like LoseProcess, for a step whose output was lost. Operations that were not seen get an unknown outcome
// too.
func (p *Progress) LoseOutput() {
	p.LoseProcess()
	p.Rest = record.OutcomeUnknown
}

// ResultOf returns how the action of an entry ended.
func (p *Progress) ResultOf(e changeset.Entry) record.Result {
	name := record.ChangeName(e.Address, e.Deposed)
	whole, isWhole := p.Resources[name][Whole]
	switch {
	case isWhole:
		return record.Result{Outcome: whole.Outcome}
	case e.Action == changeset.Forget:
		return p.stateEdit(name, false)
	case e.Action == changeset.Create, e.Forgets():
		return p.creation(name)
	case e.Action == changeset.Replace:
		return p.replacement(name)
	}
	return record.Result{Outcome: p.outcome(name, e.Action)}
}

// Arrival returns how the import or move of an object to an address ended.
func (p *Progress) Arrival(address string) record.Result {
	if p.Resources[address][changeset.Delete].Outcome == record.OutcomeApplied { // it arrived, and was then destroyed
		return record.Result{Outcome: record.OutcomeApplied}
	}
	return p.stateEdit(address, true)
}

// stateEdit returns the result of a change that only adds a name to the state, or removes one.
func (p *Progress) stateEdit(name string, adds bool) record.Result {
	_, present := p.State[name]
	switch {
	case p.Unread:
		return record.Result{Outcome: record.OutcomeUnknown}
	case p.State == nil:
		return record.Result{Outcome: cmp.Or(p.Rest, record.OutcomeUnknown)}
	case present == adds:
		return record.Result{Outcome: record.OutcomeApplied}
	}
	return record.Result{Outcome: record.OutcomeNotStarted}
}

func (p *Progress) outcome(name string, action changeset.Action) record.Outcome {
	return cmp.Or(p.Resources[name][action].Outcome, p.Rest, record.OutcomeUnknown)
}

func (p *Progress) creation(name string) record.Result {
	result := record.Result{Outcome: p.outcome(name, changeset.Create)}
	if result.Outcome == record.OutcomeFailed && p.State[name].Tainted {
		result.Partly = record.PartlyTainted
	}
	return result
}

func (p *Progress) replacement(name string) record.Result {
	created := p.creation(name)
	destroyed := p.outcome(name, changeset.Delete)
	result := record.Result{Outcome: record.OutcomeFailed, Partly: created.Partly}
	switch {
	case created.Outcome == destroyed:
		return created
	case destroyed == record.OutcomeApplied && created.Partly == record.PartlyTainted:
		result.Partly = record.PartlyReplaced
	case destroyed == record.OutcomeApplied:
		result.Partly = record.PartlyDestroyed
	case created.Outcome == record.OutcomeApplied:
		result.Partly = record.PartlyCreated
	}
	if created.Outcome == record.OutcomeUnknown || destroyed == record.OutcomeUnknown {
		result.Outcome = record.OutcomeUnknown
	}
	return result
}
