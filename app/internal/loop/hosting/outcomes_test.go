package hosting

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

func TestAStatusSaysWhatAFailedRootDid(t *testing.T) {
	t.Parallel()
	destroyed := record.ResourceChange{Address: "db.replica", Action: "delete", Result: record.Result{Outcome: record.OutcomeApplied}}
	members := []report.Member{{Member: "db", Status: report.MemberFailed, Resources: []record.ResourceChange{destroyed}}, {Member: "slow", Status: report.MemberPlanned}}
	running := &applying.Apply{Report: report.Report{Status: report.Planned, Head: "abc", Members: members}}
	cancelled := &applying.Apply{Report: report.Report{Status: report.Failed, Members: members}, Cancelled: "cancelled by bob"}
	two := &applying.Apply{Report: cancelled.Report, Cancelled: cancelled.Cancelled}
	two.Report.Members = []report.Member{members[0], {Member: "net", Status: report.MemberApplied}}
	two.Report.ChangeSet = &changeset.Document{Entries: []changeset.Entry{{Member: "net", Action: changeset.Replace}, {Member: "db", Action: changeset.Create}}}
	mixed := &applying.Apply{Report: report.Report{Status: report.Failed}}
	mixed.Report.Members = []report.Member{{Member: "app", Status: report.MemberFailed}, {Member: "db", Status: report.MemberFailed, Cause: record.Cancelled}}
	for want, run := range map[string]Run{
		"applying abc; db stopped with an error":               {Status: RunRunning, Apply: running},
		"cancelled by bob; 0 changed, 1 destroyed or replaced": {Status: RunEnded, Apply: cancelled},
		"cancelled by bob; 1 changed, 2 destroyed or replaced": {Status: RunEnded, Apply: two},
		"failed: 1 of 2 roots failed: app; 1 cancelled":        {Status: RunEnded, Apply: mixed},
	} {
		if got := run.Verdict(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
