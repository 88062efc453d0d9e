package story

import (
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lineage/lineagetest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// runOf returns an apply of a plan in which roots advance separately. Those that are not in stops have applied.
func runOf(t *testing.T, r rootstate.Range, plan string, stops map[string]record.Stop) Run {
	t.Helper()
	rep, err := report.New(report.Apply, lineagetest.Document(plan), nil)
	if err != nil {
		t.Fatal(err)
	}
	rep.Head, rep.Status, rep.Green = r.Commits[0], report.Applied, &report.Green{}
	for i, m := range rep.Members {
		rep.Members[i].Status = report.MemberApplied
		switch stops[m.Member].Cause {
		case "":
		case record.Failed:
			rep.Members[i].Status, rep.Status = report.MemberFailed, report.Failed
		default:
			rep.Members[i].Status = report.MemberHeld
			if rep.Status != report.Failed {
				rep.Status = report.Waiting
			}
		}
		if len(rep.ChangeSet.EntriesOf(m.Member)) == 0 {
			rep.Green.Cover = append(rep.Green.Cover, report.Cover{Member: m.Member, Status: report.NothingDue})
		}
	}
	return Run{Range: r, Report: rep, Stops: stops, ByRoot: true}
}

func describe(s Story) string {
	words := []string{string(s.Report.Status)}
	for _, e := range s.Report.ChangeSet.Entries {
		if s.Finished || !s.Others.Has(e) {
			words = append(words, e.Address)
		}
	}
	for _, c := range s.Settled {
		words = append(words, c.Address+" "+string(c.Fate))
	}
	for _, b := range s.Blockers {
		words = append(words, "blocked by "+b.Root)
	}
	return strings.Join(words, ", ")
}

func TestTell(t *testing.T) {
	t.Parallel()
	type stops = map[string]record.Stop
	behindNet := record.Stop{Cause: record.Dependency, By: "net"}
	tried := func(outcome record.Outcome) []record.Changes {
		root := record.RootChanges{Root: "app", Outcome: outcome, Resources: []record.ResourceChange{{Address: "x", Action: "update", Pulls: []int{1}}}}
		return []record.Changes{{Commit: "c1", Roots: []record.RootChanges{root}}}
	}
	for name, tt := range map[string]struct {
		merges []string
		plan   string
		stops  stops
		runs   []record.Changes
		want   []string // for each merge
	}{
		"a frozen dependent": {
			[]string{"app: app.x=1", "net: net.dns=1 app.x=1"}, "net.dns=1 app.x=1", stops{"app": {Cause: record.Frozen}}, nil,
			[]string{"waiting, x", "applied, dns"},
		},
		"a frozen dependent that both change": {
			[]string{"app: app.x=1", "net: net.dns=1 app.x=1 app.y=1"}, "net.dns=1 app.x=1 app.y=1", stops{"app": {Cause: record.Frozen}}, nil,
			[]string{"waiting, x", "waiting, dns, y"},
		},
		"a failed dependency": {
			[]string{"net: net.dns=1", "app: app.x=1"}, "net.dns=1 app.x=1", stops{"net": {Cause: record.Failed}, "app": behindNet}, nil,
			[]string{"failed, dns", "waiting, x, blocked by net"},
		},
		"one of two changes reverted": {
			[]string{"app: app.x=1 app.y=1", "app: app.y=1"}, "app.y=1", nil, nil,
			[]string{"applied, y, x superseded", "applied"},
		},
		"one root applied at an earlier commit": {
			[]string{"app: app.x=1 net.dns=1", "net: net.dns=1 net.ip=1"}, "net.dns=1 net.ip=1", nil, tried(record.OutcomeApplied),
			[]string{"applied, dns, x", "applied, ip"},
		},
		"a failed run, then an edit of its root": {
			[]string{"app: app.x=1 app.y=1", "app: app.y=2"}, "app.y=2", nil, tried(record.OutcomeFailed),
			[]string{"applied, y, x outcome unknown", "applied, y"},
		},
		"a failed run, then an edit of another root": {
			[]string{"app: app.x=1", "net: net.dns=1"}, "net.dns=1", nil, tried(record.OutcomeFailed),
			[]string{"applied, x", "applied, dns"},
		},
	} {
		r := lineagetest.History(tt.merges...)
		for i, want := range tt.want {
			at := len(r.Merges) - 1 - i
			past := Past{Merge: r.Merges[at], Later: r.Merges[:at]}
			if i == 0 {
				past.Runs = tt.runs
			}
			s := Tell(past, runOf(t, r, tt.plan, tt.stops))
			if got := describe(s); got != want || s.Finished != strings.HasPrefix(want, "applied") {
				t.Errorf("%s, #%d: got %q, finished %t, want %q", name, i+1, got, s.Finished, want)
			}
		}
	}
}

// The second merge lists the first one's change as its own, because the first record has no list.
func TestAMergeWithoutAListWaitsForWhatItMayHaveChanged(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		first      record.Merge
		plan, want string
	}{
		"not planned":                  {record.Merge{Status: string(report.PlanFailed)}, "app.x=1", "waiting, x"},
		"not planned, and no resource": {record.Merge{Status: string(report.PlanFailed)}, "", "waiting"},
		"only an approved plan":        {record.Merge{Sources: map[string]string{"app": "a"}}, "app.x=1", "waiting, x"},
		"only a plan of another root":  {record.Merge{Sources: map[string]string{"dns": "a"}}, "app.x=1", "nothing"},
		"an empty list":                {record.Merge{Own: record.OwnChanges{}}, "app.x=1", "nothing"},
	} {
		r := lineagetest.History("app:", "app: "+tt.plan)
		tt.first.Commit = "c1"
		r.Merges[1] = tt.first
		run := runOf(t, r, tt.plan, map[string]record.Stop{"app": {Cause: record.NotApproved}})
		s := Tell(Past{Merge: tt.first, Later: r.Merges[:1]}, run)
		if got := describe(s); got != tt.want || s.Finished != (tt.want == "nothing") {
			t.Errorf("%s: got %q, finished %t, want %q", name, got, s.Finished, tt.want)
		}
	}
}

func TestOnlyOwnGatesAreOffered(t *testing.T) {
	t.Parallel()
	r, waits := lineagetest.History("app: app.x=1", "net: net.dns=1 app.x=1"), record.Stop{Cause: record.NotApproved}
	gate := func(name, component string, roots ...string) report.Round {
		round := report.Round{Gate: name, Component: component, Roots: true, Status: report.WaveWaiting}
		for _, root := range roots {
			round.Members = append(round.Members, report.RoundMember{Member: root})
		}
		return round
	}
	offered := func() (gates []string) {
		run := runOf(t, r, "net.dns=1 app.x=1", map[string]record.Stop{"app": waits, "net": waits})
		run.Report.Rounds = []report.Round{gate("all", "", "app", "net"), gate("app", "app", "app"), gate("net", "net", "net")}
		for _, round := range Tell(Past{Merge: r.Merges[1]}, run).Report.Rounds {
			gates = append(gates, round.Gate)
		}
		return gates
	}
	if got := offered(); !slices.Equal(got, []string{"app"}) {
		t.Errorf("got %q", got)
	}
	r.Merges[0].PR = nil // a direct push has no note
	if got := offered(); !slices.Equal(got, []string{"all", "app", "net"}) {
		t.Errorf("behind a direct push, got %q", got)
	}
}

func TestAnEarlierPlanCoversAReview(t *testing.T) {
	t.Parallel()
	approved, unapproved := report.Merge{Commit: "c1", Approved: &digest.Digest{}}, report.Merge{Commit: "c1"}
	for name, tt := range map[string]struct {
		earlier, now, source string
		includes             []report.Merge
		want                 bool
	}{
		"it shrank":                      {"net.dns=1 app.x=1", "net.dns=1", "old", nil, true},
		"it shrank, on applied code":     {"net.dns=1 app.x=1", "net.dns=1", "new", nil, true},
		"it grew":                        {"net.dns=1", "net.dns=1 net.ip=1", "old", nil, false},
		"another value":                  {"net.dns=1", "net.dns=2", "old", nil, false},
		"it inherited an approved merge": {"net.dns=1", "net.dns=1 net.x=1", "new", []report.Merge{approved}, true},
		"and also grew":                  {"net.dns=1", "net.dns=1 net.x=1 net.ip=1", "new", []report.Merge{approved}, false},
		"it inherited an unapproved one": {"net.dns=1", "net.dns=1 net.x=1", "old", []report.Merge{unapproved}, false},
		"it shrank, on unapproved code":  {"net.dns=1 app.x=1", "net.dns=1", "new", []report.Merge{unapproved}, false},
	} {
		side := func(plan, source string) cover.Side {
			return cover.Side{Doc: lineagetest.Document(plan), Sources: map[string]string{"app": "old", "net": source}}
		}
		now := Reviewed{Side: side(tt.now, tt.source), Includes: tt.includes, Inherited: map[Part][]report.Merge{{Root: "net", Name: "x"}: tt.includes}}
		if got := now.IsCoveredBy(side(tt.earlier, "old")); got != tt.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestAReviewSurvivesAnInheritedOutput(t *testing.T) {
	t.Parallel()
	side := func(outputs ...string) cover.Side {
		e := &terraform.Evidence{}
		for _, value := range outputs {
			e.Outputs = append(e.Outputs, terraform.ValueEvidence{Path: "url", After: digest.StringOf(value)})
		}
		return cover.Side{Doc: lineagetest.Document("net.dns=1"), Sources: map[string]string{"app": "s", "net": "s"}, Evidence: map[string]*terraform.Evidence{"net": e}}
	}
	for approved, want := range map[string]bool{"new": true, "other": false} {
		now := Reviewed{Side: side("new"), Below: []cover.Side{side(approved)}}
		now.Doc.Members[1].PlanDigest = lineagetest.Document("net.other=1").Members[1].PlanDigest
		if got := now.IsCoveredBy(side()); got != want {
			t.Errorf("with the approved output %q: got %t", approved, got)
		}
	}
}

func TestAReviewSurvivesTheApplyOfASharedChange(t *testing.T) {
	t.Parallel()
	sources, shared := map[string]string{"app": "s", "net": "s"}, map[Part][]report.Merge{{Root: "net", Name: "dns", Shared: true}: nil}
	for name, tt := range map[string]struct {
		now       string
		inherited map[Part][]report.Merge
		want      bool
	}{"shared": {"net.dns=2", shared, true}, "drift": {"net.dns=2", nil, false}, "another new value": {"net.dns=3", shared, false}} {
		now := Reviewed{Side: cover.Side{Doc: lineagetest.Document(tt.now), Sources: sources}, Inherited: tt.inherited}
		now.Doc.Entries[0].Attributes[0].Before = digest.StringOf("1")
		now.Doc.Members[1].PlanDigest = lineagetest.Document("net.other=1").Members[1].PlanDigest
		if got := now.IsCoveredBy(cover.Side{Doc: lineagetest.Document("net.dns=2"), Sources: sources}); got != tt.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestASharedChangeNamesTheOtherMerges(t *testing.T) {
	t.Parallel()
	r, share := lineagetest.History("app: app.x=1", "app: app.x=2"), Part{Root: "app", Name: "x", Shared: true}
	if _, others := (lineage.Plan{Doc: lineagetest.Document("app.x=3"), Changed: []string{"app"}, Base: r}).Split(); len(others) != 1 || len(others[share]) != 2 {
		t.Errorf("before the merge, got %v", others)
	}
	s := Tell(Past{Merge: r.Merges[1]}, runOf(t, r, "app.x=2", nil))
	if from := s.Others[share]; !s.Finished || len(from) != 1 || from[0].Commit != "c2" {
		t.Errorf("after the apply, got %v", s.Others)
	}
}

func TestAnAuthorIsNotNamedAsTheApprover(t *testing.T) {
	t.Parallel()
	applied := record.RootChanges{Op: "pr-2", Resources: []record.ResourceChange{{Pulls: []int{1}, Approvers: []string{"ann", "bob"}}}}
	past := Past{Merge: record.Merge{PR: new(1), Authors: []string{"ann"}}, Runs: []record.Changes{{Roots: []record.RootChanges{applied}}}}
	if got := past.credits(true).Approvers(); !slices.Equal(got, []string{"bob"}) {
		t.Errorf("got %q", got)
	}
}

func TestAFinishedStoryAsksForNoApproval(t *testing.T) {
	t.Parallel()
	r := lineagetest.History("app: app.x=1")
	run := runOf(t, r, "app.x=1", nil)
	run.Report.Warnings = []string{"app: it was reverted in dev" + rootstate.ApproveUntried, report.Unreviewed{Name: "#7"}.Warning(), "app: no lock file"}
	if got := Tell(Past{Merge: r.Merges[0]}, run).Report.Warnings; !slices.Equal(got, []string{"app: no lock file"}) {
		t.Errorf("got %q", got)
	}
}

func TestStopped(t *testing.T) {
	t.Parallel()
	hotfix := lineagetest.History("app: app.x=1", "net: net.dns=1 app.x=1").Merges[0]
	for cause, want := range map[record.Cause]int{record.Frozen: 0, record.ReadChanged: 1} {
		if own, others := Stopped(hotfix, map[string]record.Stop{"app": {Cause: cause, Upstream: []string{"net"}}, "web": {Cause: record.Failed}}); len(own) != want || !others {
			t.Errorf("%s: own %v, others %t", cause, own, others)
		}
	}
}
