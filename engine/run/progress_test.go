package run

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
)

func TestAReplacementCanLeaveATaintedObject(t *testing.T) {
	t.Parallel()
	for tainted, want := range map[bool]changeset.Action{false: changeset.Delete, true: changeset.Replace} {
		p := Progress{State: map[string]Object{"x": {Tainted: tainted}}}
		p.Set("x", changeset.Delete, Operation{Outcome: record.OutcomeApplied})
		p.Set("x", changeset.Create, Operation{Outcome: record.OutcomeFailed})
		got := p.ResultOf(changeset.Entry{Address: "x", Action: changeset.Replace})
		if got.Effect(changeset.Replace) != want || strings.Contains(got.Describe(), "tainted") != tainted {
			t.Errorf("tainted %t: %s", tainted, got.Describe())
		}
	}
}
