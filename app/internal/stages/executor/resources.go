package executor

import (
	"cmp"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// resources returns the result of each change of a step that has failed, or nil.
func (e stepEnd) resources(t *Task) (all []record.ResourceChange) {
	if e.Error == "" || e.Moved || t.Set == nil || t.IsGate() {
		return nil
	}
	add := func(action, address, deposed string, result record.Result) {
		all = append(all, record.ResourceChange{Action: action, Address: redact.Text(address), Deposed: deposed, Result: result})
	}
	for _, m := range t.Set.Members[t.Member()].Planned.Details.Moved {
		add(record.ActionMove, m.To, "", e.progress.Arrival(m.To))
	}
	for _, entry := range t.Set.Document.EntriesOf(t.Member()) {
		if entry.Importing {
			add(record.ActionImport, entry.Address, entry.Deposed, e.progress.Arrival(entry.Address))
		}
		if entry.Action != changeset.NoOp && entry.Action != changeset.Read {
			add(string(entry.Action), entry.Address, entry.Deposed, e.progress.ResultOf(entry))
		}
	}
	if len(all) == 1 && !e.Unknown && e.progress.Rest == "" { // the only change must be the one that failed
		all[0].Outcome = record.OutcomeFailed
	}
	return all
}

// Results has the results of a failed step's changes, by record.ResourceChange.Key.
type Results map[string]record.Result

// ResultsOf returns the results that are stored with a step.
func ResultsOf(m *run.MemberState) Results {
	results := Results{}
	for _, c := range m.Resources {
		results[c.Key()] = c.Result
	}
	return results
}

// Of returns the result of an entry's action, or of its import if that is all it does.
func (r Results) Of(e changeset.Entry) record.Result {
	c := record.ResourceChange{Action: string(e.Action), Address: redact.Text(e.Address), Deposed: e.Deposed}
	if e.Action == changeset.NoOp {
		c.Action = record.ActionImport
	}
	return cmp.Or(r[c.Key()], record.Result{Outcome: record.OutcomeUnknown})
}

// AddTo sets the result of each change.
func (r Results) AddTo(changes []record.ResourceChange) {
	for i, c := range changes {
		changes[i].Result = r[c.Key()]
	}
}
