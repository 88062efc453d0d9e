package changelog

import (
	"testing"

	"github.com/chant-bot/chant/engine/record"
)

func change(action string, outcome record.Outcome, partly record.Partly) record.ResourceChange {
	return record.ResourceChange{Address: "a.b", Action: action, Result: record.Result{Outcome: outcome, Partly: partly}}
}

func root(name string, outcome record.Outcome, changes ...record.ResourceChange) record.RootChanges {
	return record.RootChanges{Root: name, Outcome: outcome, Resources: changes}
}

func TestWhatARunChanged(t *testing.T) {
	t.Parallel()
	const applied, failed, unknown = record.OutcomeApplied, record.OutcomeFailed, record.OutcomeUnknown
	destroy := change("delete", "", "")
	approved := destroy
	approved.Approvers = []string{"bob"}
	for want, started := range map[string][]record.RootChanges{
		"changed nothing": {root("db", failed, change("delete", record.OutcomeNotStarted, ""))},
		"changed db (1 destroyed); approved by bob":                 {root("db", applied, approved)},
		"changed db (1 destroyed); may have changed db (1 created)": {root("db", failed, change("delete", applied, ""), change("create", failed, ""))},
		"changed half (1 destroyed)":                                {root("half", failed, change("replace", failed, record.PartlyDestroyed))},
		"may have changed interrupted (1 destroyed)":                {root("interrupted", unknown, destroy)},
		"may have changed older (1 destroyed)":                      {root("older", failed, destroy)},
		"changed script; may have changed check":                    {root("script", applied), root("check", failed)},
		"changed a, b, c and 1 more (1 destroyed)":                  {root("a", applied), root("b", applied), root("c", applied), root("d", applied, destroy)},
	} {
		if got := RootsOf(started).String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
