package hosting

import (
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
)

// A cancelled plan has an empty document, which must not read as "touches nothing".
func TestAFailedPlanIsNotComparedWith(t *testing.T) {
	t.Parallel()
	for status, known := range map[report.Status]bool{report.Planned: true, report.Nothing: true, report.PlanFailed: false} {
		plan := Plan{Report: report.Report{Status: status, ChangeSet: &changeset.Document{}}}
		if got := KnownChanges(plan) != nil; got != known {
			t.Errorf("the changes of a plan with the status %s are known: %v", status, got)
		}
	}
}
