package runview

import (
	"strconv"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// planOf has one resource for each letter: c to create it, r to replace it, and - for no change.
func planOf(actions string) (entries []changeset.Entry, counts report.Counts) {
	for i, letter := range actions {
		var action changeset.Action
		switch letter {
		case 'c':
			action, counts.Create = changeset.Create, counts.Create+1
		case 'r':
			action, counts.Replace = changeset.Replace, counts.Replace+1
		default:
			continue
		}
		entries = append(entries, changeset.Entry{Member: "net", Address: "thing.n" + strconv.Itoa(i), Action: action})
	}
	return entries, counts
}

func TestAMemberHasTheCountsOfOnePlan(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		tried     []string
		now, want string
		status    report.Status
		uncounted bool
	}{
		"a tainted resource waits":   {[]string{"ccc"}, "-rc", "-rc", report.Waiting, false},
		"a tainted resource applied": {[]string{"ccc"}, "-rc", "-rc", report.Applied, true},
		"the rest waits":             {[]string{"ccc"}, "--c", "--c", report.Waiting, false},
		"the rest applied":           {[]string{"ccc", "-cc"}, "--c", "ccc", report.Applied, false},
		"nothing was left":           {[]string{"ccc"}, "---", "ccc", report.Applied, false},
		"tainted in the second try":  {[]string{"ccc", "-cc"}, "--r", "--r", report.Applied, true},
		"tainted in the first try":   {[]string{"ccc", "-rc"}, "--c", "-rc", report.Applied, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := running(t)
			for _, actions := range tt.tried {
				entries, _ := planOf(actions)
				a.Before.Plans = append(a.Before.Plans, applying.AppliedPlan{Member: "net", Tried: entries})
			}
			entries, counts := planOf(tt.now)
			a.Set.Document = &changeset.Document{Members: []changeset.Member{{Member: "net", Status: changeset.Planned}}, Entries: entries}
			a.Report = report.Report{Status: tt.status, Green: &report.Green{}, ChangeSet: a.Set.Document, Members: []report.Member{{Member: "net", Counts: counts}}}
			if tt.status == report.Applied && entries != nil {
				stagetest.Must(t, a.State.Start("net"))
				stagetest.Must(t, a.State.Settle("net", run.Outcome{}))
			}
			total := Total(a)
			if entries, want := planOf(tt.want); total.Members[0].Counts != want || len(total.ChangeSet.Entries) != len(entries) || Uncounted(a) != tt.uncounted {
				t.Errorf("counts %+v of %+v, uncounted %v", total.Members[0].Counts, total.ChangeSet.Entries, Uncounted(a))
			}
		})
	}
}

func TestATotalKeepsTheResourcesThatWereLeftAlone(t *testing.T) {
	t.Parallel()
	a := running(t)
	created, _ := planOf("c")
	a.Before.Plans = []applying.AppliedPlan{{Member: "net", Entries: created}}
	a.Set.Document = &changeset.Document{Members: []changeset.Member{{Member: "net", Status: changeset.Planned}}, Entries: []changeset.Entry{
		{Member: "net", Address: "thing.n0", Action: changeset.NoOp}, {Member: "net", Address: "thing.old", Action: changeset.NoOp},
	}}
	a.Report = report.Report{Status: report.Applied, Green: &report.Green{}, ChangeSet: a.Set.Document, Members: []report.Member{{Member: "net"}}}
	if got := Total(a).ChangeSet.Entries; len(got) != 2 || got[0].Address != "thing.old" || got[1].Action != changeset.Create {
		t.Errorf("entries %+v, want thing.old unchanged and thing.n0 created", got)
	}
}

func TestATotalCountsWhatAFailedAttemptDid(t *testing.T) {
	t.Parallel()
	failed := record.RootChanges{Root: "net", Outcome: record.OutcomeFailed, Resources: []record.ResourceChange{
		{Address: "thing.n0", Action: "replace", Result: record.Result{Outcome: record.OutcomeFailed, Partly: record.PartlyDestroyed}},
		{Address: "thing.gone", Action: "delete", Result: record.Result{Outcome: record.OutcomeApplied}},
		{Address: "thing.late", Action: "update", Result: record.Result{Outcome: record.OutcomeNotStarted}},
	}}
	a := running(t)
	a.Before.Plans = []applying.AppliedPlan{applying.AppliedPlanOf(failed)}
	entries, _ := planOf("cc")
	a.Set.Document = &changeset.Document{Members: []changeset.Member{{Member: "net", Status: changeset.Planned}}, Entries: entries}
	a.Report = report.Report{Status: report.Applied, Green: &report.Green{}, ChangeSet: a.Set.Document, Members: []report.Member{{Member: "net"}}}
	stagetest.Must(t, a.State.Start("net"))
	stagetest.Must(t, a.State.Settle("net", run.Outcome{}))
	if got := Total(a).Members[0].Counts; got != (report.Counts{Create: 1, Replace: 1, Delete: 1}) || Uncounted(a) {
		t.Errorf("counts %+v, uncounted %t", got, Uncounted(a))
	}
}

// running returns an apply whose root net may start.
func running(t *testing.T) *applying.Apply {
	t.Helper()
	units := []run.Unit{{Member: "net", Component: "net"}}
	state, err := run.New(run.Config{Waves: [][]string{{"net"}}, Units: units})
	stagetest.Must(t, err)
	set := &planning.PlanSet{Members: map[string]*planning.PlannedMember{"net": {Component: "net"}}, Units: units}
	return &applying.Apply{Pass: applying.Pass{Set: set, State: state}}
}
