package reconciling

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

func TestAStatusSaysWhatAFailedRootDid(t *testing.T) {
	t.Parallel()
	destroyed := record.ResourceChange{Address: "db.replica", Action: "delete", Result: record.Result{Outcome: record.OutcomeApplied}}
	members := []report.Member{{Member: "db", Status: report.MemberFailed, Resources: []record.ResourceChange{destroyed}}, {Member: "slow", Status: report.MemberPlanned}}
	running := &applying.Apply{Report: report.Report{Status: report.Planned, Head: "abc", Members: members}}
	cancelled := &applying.Apply{Report: report.Report{Status: report.Failed, Members: members}, Cancelled: "cancelled by bob"}
	for want, run := range map[string]Run{
		"applying abc; db stopped with an error, and can be retried when this run ends": {Status: RunRunning, Apply: running},
		"cancelled by bob; 0 changed, 1 destroyed or replaced":                          {Status: RunEnded, Apply: cancelled},
	} {
		if got := run.Verdict(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
