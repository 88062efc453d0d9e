package mergestatus

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/story"
)

// stoppedRun is an apply of the commit "green" that has not applied the roots in stops.
func stoppedRun(stops map[string]record.Stop) Run {
	r := Run{Report: report.Report{Stage: report.Apply, Head: "green", Status: report.Waiting, ChangeSet: &changeset.Document{}}, Stops: stops}
	for _, root := range slices.Sorted(maps.Keys(stops)) {
		m := report.Member{Member: root, Status: report.MemberHeld, Cause: stops[root].Cause}
		if m.Cause == record.Failed {
			m.Status = report.MemberFailed
			r.Report.Status = report.Failed
		}
		r.Report.Members = append(r.Report.Members, m)
	}
	r.Shown.Report = r.Report
	return r
}

// waitingMerge is #1, which is recorded and in no run.
func waitingMerge(env string) Merge {
	return Merge{
		Place: Place{Env: env}, Commit: "c1", Pull: 1, Record: &record.Merge{Commit: "c1", Status: string(report.Planned), Changed: []string{"app"}},
		Progress: reconcile.Merge{ApplyOnMerge: true, Record: report.Planned}, Target: Wait{Reason: ReasonChecks, Description: "waits for CI"},
	}
}

// stop puts a merge in a run that has stopped its root.
func (m *Merge) stop(s record.Stop) {
	m.Progress.Run = true
	m.Run = &Account{Run: stoppedRun(map[string]record.Stop{"app": s}), Own: []string{"app"}}
}

func standingOf(merges ...Merge) Standing { return Derive(Facts{Merges: merges}).Merges[0].Standing }

func TestTheStandingOfAMerge(t *testing.T) {
	t.Parallel()
	red := Wait{Reason: ReasonChecksFailed, Failure: true, Description: "unit failed"}
	others := func(stops map[string]record.Stop) func(*Merge) {
		return func(m *Merge) {
			m.stop(stops["app"])
			m.Run.Run = stoppedRun(stops)
		}
	}
	for name, tt := range map[string]struct {
		edit func(*Merge)
		want string // its state, reason, next step and cause
	}{
		"not green":    {func(*Merge) {}, "waiting checks wait"},
		"red":          {func(m *Merge) { m.Obstacles.Blocked = red }, "waiting checks-failed fix"},
		"not recorded": {func(m *Merge) { m.Progress = reconcile.Merge{RecordDue: true} }, "waiting recording wait"},
		"no worker to record it": {func(m *Merge) {
			m.Progress = reconcile.Merge{RecordDue: true}
			m.Obstacles.Idle.Record = "prod"
		}, "waiting no-worker ask-operator"},
		"a failing tick":            {func(m *Merge) { m.Obstacles.Troubles.Tick.Kind = "tick" }, "waiting job-failing ask-operator"},
		"a failing apply of others": {func(m *Merge) { m.Obstacles.Troubles.Apply.Kind = "apply" }, "waiting checks wait"},
		"to be promoted":            {func(m *Merge) { m.Progress.ApplyOnMerge = false }, "recorded promote"},
		"promoted": {func(m *Merge) {
			m.Progress = reconcile.Merge{Record: report.Planned, Applied: true}
			m.Applied = &record.Apply{Commit: "c1"}
		}, "applied"},
		"on the ledger before its run is stored": {func(m *Merge) {
			m.Progress.Applied = true
			m.Applied = &record.Apply{Commit: "c1", Via: record.ViaNothing}
			m.Ending = true
		}, "waiting applying wait"},
		"left out": {func(m *Merge) {
			m.Progress.Applied = true
			m.Applied = &record.Apply{Commit: "c1"}
			m.Missed = []string{"app"}
		}, "left-out"},
		"frozen":      {func(m *Merge) { m.stop(record.Stop{Cause: record.Frozen}) }, "waiting frozen unfreeze app"},
		"unapproved":  {func(m *Merge) { m.stop(record.Stop{Cause: record.NotApproved}) }, "waiting approval approve app"},
		"interrupted": {func(m *Merge) { m.stop(record.Stop{Cause: record.Interrupted}) }, "waiting failed retry app"},
		"failed, and no longer green": {func(m *Merge) {
			m.stop(record.Stop{Cause: record.Failed})
			m.Obstacles.Blocked = red
		}, "waiting failed fix app"},
		"retried": {func(m *Merge) {
			m.stop(record.Stop{Cause: record.Failed})
			m.Retrying = true
		}, "waiting applying wait"},
		"beside a frozen root": {others(map[string]record.Stop{"app": {Cause: record.After}, "db": {Cause: record.Frozen}}), "waiting earlier-environment wait app"},
		"beside a failed root": {others(map[string]record.Stop{"app": {Cause: record.Frozen}, "db": {Cause: record.Failed}}), "waiting frozen unfreeze app"},
		"behind a failed root": {func(m *Merge) {
			m.stop(record.Stop{Cause: record.Dependency, By: "net"})
			m.Run.Blockers = []story.Blocker{{Root: "net", Stop: record.Stop{Cause: record.Failed}}}
		}, "waiting failed retry net"},
	} {
		m := waitingMerge("prod")
		tt.edit(&m)
		s := standingOf(m)
		if got := strings.Join(strings.Fields(string(s.State)+" "+string(s.Reason)+" "+string(s.Next)+" "+s.Cause.Root), " "); got != tt.want {
			t.Errorf("%s: got %q (%s), want %q", name, got, s.Summary, tt.want)
		}
	}
}

func TestWhatAnEarlierEnvironmentNeeds(t *testing.T) {
	t.Parallel()
	const url = "https://chant.example/runs/4"
	pushed := func(cause record.Cause) func(*Merge, *Earlier) {
		return func(dev *Merge, _ *Earlier) {
			dev.Pull = 0
			dev.stop(record.Stop{Cause: cause})
		}
	}
	for name, tt := range map[string]struct {
		edit        func(dev *Merge, e *Earlier)
		cause, step string
		failed      bool
	}{
		"reset": {func(_ *Merge, e *Earlier) { e.Missing = "old" }, "no longer has `old`", "Merge or push any change", false},
		"rewrite": {func(dev *Merge, e *Earlier) {
			e.Rewrite = "c1"
			dev.stop(record.Stop{Cause: record.NotApproved})
			dev.Run.Shown.RunURL = url
		}, "`main` since it was rewritten", "review it on [its run page](" + url + ")", false},
		"a red push": {func(dev *Merge, _ *Earlier) {
			dev.Pull = 0
			dev.Obstacles.Blocked = NotGreen{Commit: "c1", Failed: []string{"unit"}}.Wait()
		}, "`c1`, which has no pull request", "`unit` failed. Re-run the check", false},
		"an unapproved push":  {pushed(record.NotApproved), "`c1`", "the status `chant/apply@dev` of `green` links to, and post the approve line", false},
		"a failed push":       {pushed(record.Failed), "`c1`", "Comment `chant apply dev app`", true},
		"a frozen push":       {pushed(record.Frozen), "`c1`", "1 root frozen", false},
		"an unapproved merge": {func(dev *Merge, _ *Earlier) { dev.stop(record.Stop{Cause: record.NotApproved}) }, "#1", "in `dev`: see the note on #1", false},
		"a failed merge":      {func(dev *Merge, _ *Earlier) { dev.stop(record.Stop{Cause: record.Failed}) }, "#1", "has failed", true},
		"a failed merge with a new plan": {func(dev *Merge, _ *Earlier) {
			dev.stop(record.Stop{Cause: record.Failed})
			dev.Run.Gates = []Gate{{Name: "apply", Roots: []string{"app"}}}
		}, "#1", "has failed. It needs an approval in `dev`: see the note on #1", true},
		"a cancelled merge with a new plan": {func(dev *Merge, _ *Earlier) {
			dev.stop(record.Stop{Cause: record.Failed})
			dev.Run.Report.Members[0].Cause = record.Cancelled
			dev.Run.Gates = []Gate{{Name: "apply", Roots: []string{"app"}}}
		}, "#1", "has failed or was stopped. It needs an approval in `dev`", false},
		"not on merge": {func(dev *Merge, _ *Earlier) { dev.Progress.ApplyOnMerge = false }, "#1", "someone has to apply `green`", false},
		"in CI": {func(dev *Merge, _ *Earlier) {
			dev.Pull = 0
			dev.Progress = reconcile.Merge{ApplyOnMerge: true, ByJob: true, Run: true}
		}, "`c1`", "A CI job applies it", false},
		"a whole that failed elsewhere": {func(dev *Merge, e *Earlier) {
			dev.Progress.Applied = true
			dev.Applied = &record.Apply{Commit: "c1"}
			e.Whole = new(stoppedRun(map[string]record.Stop{"db": {Cause: record.Failed}}))
		}, "all of `green`", "Comment `chant apply dev db`", true},
	} {
		dev := waitingMerge("dev")
		prod := waitingMerge("prod")
		prod.stop(record.Stop{Cause: record.After, By: "dev", Merges: []string{"c1"}})
		prod.Earlier = []Earlier{{Env: "dev", Branch: "main", Commits: prod.Awaited()["dev"], Status: "chant/apply@dev"}}
		tt.edit(&dev, &prod.Earlier[0])
		s := standingOf(prod, dev)
		s.Details += s.Itself
		if !strings.Contains(s.Details, tt.cause) || !strings.Contains(s.Details, tt.step) || s.Reason != ReasonEarlier {
			t.Errorf("%s: got %s and %q, want %q and %q", name, s.Reason, s.Details, tt.cause, tt.step)
		}
		if s.Cause.Failed != tt.failed || strings.Contains(s.Summary, "has failed in dev") != tt.failed {
			t.Errorf("%s: the summary is %q, with %+v", name, s.Summary, s.Cause)
		}
	}
}

func TestTheStatusesOfOvertakenCommits(t *testing.T) {
	t.Parallel()
	failed := Entry{Merge: "failed", Standing: Standing{State: Waiting, Reason: ReasonFailed, Outcome: note.Failure, Summary: "failed: db"}}
	for outcome, want := range map[string]map[string]string{
		note.Success: {"head": "its run", "failed": "included in the apply of head", "older": Account{Run: Run{Report: report.Report{Head: "head"}}, Undone: true}.Standing().Summary},
		note.Pending: {"head": "its run", "failed": "failed: db", "older": continued},
	} {
		all, tracked := Commits{
			Line: []string{"newer", "head", "failed", "older"}, Head: "head", Runs: map[string]Status{"head": {Outcome: outcome, Summary: "its run"}},
			Tracked: []string{"newer", "failed", "older", "removed"}, Stored: []Entry{failed}, Overtaken: map[string]Overtaken{"older": {Undone: true}},
		}.Statuses()
		got := map[string]string{}
		for commit, s := range all {
			got[commit] = s.Summary
		}
		if !maps.Equal(got, want) || !slices.Contains(tracked, "newer") || slices.Contains(tracked, "older") != (outcome == note.Pending) {
			t.Errorf("%s: got %v, tracking %v", outcome, got, tracked)
		}
	}
}

func TestACommitWithoutARunOfItsOwnShowsWhyItWaits(t *testing.T) {
	t.Parallel()
	stored := []Entry{
		{Merge: "failed", Standing: Of(Wait{Reason: ReasonFailed, Failure: true, Description: "failed: db"})},
		{Merge: "applied", Standing: done(Applied, "applied")},
	}
	all, tracked := Commits{
		Line: []string{"head", "failed", "applied"}, Head: "head", Runs: map[string]Status{"head": {Outcome: note.Failure}},
		Included: []string{"head", "failed", "applied"}, Stored: stored,
	}.Statuses()
	if all["failed"].Summary != "failed: db" || !slices.Equal(tracked, []string{"failed", "head"}) {
		t.Errorf("got %v, tracking %v", all, tracked)
	}
}

func TestACommitAtAGateShowsACheckThatHasFailedSince(t *testing.T) {
	t.Parallel()
	stored := []Entry{{Merge: "head", Standing: Of(Wait{Reason: ReasonChecksFailed, Failure: true, Description: "unit failed"})}}
	for outcome, want := range map[string]string{note.Pending: "unit failed", note.Success: "its run"} {
		all, _ := Commits{Head: "head", Runs: map[string]Status{"head": {Outcome: outcome, Summary: "its run"}}, Stored: stored}.Statuses()
		if got := all["head"].Summary; got != want {
			t.Errorf("%s: got %q, want %q", outcome, got, want)
		}
	}
}

func TestARootThatWaitsTwiceNeedsItsApprovalToo(t *testing.T) {
	t.Parallel()
	for cause, want := range map[record.Cause]bool{record.After: true, record.Frozen: true, record.NotApproved: false} {
		m := waitingMerge("prod")
		m.stop(record.Stop{Cause: cause})
		m.Run.Gates = []Gate{{Name: "apply", Roots: []string{"app"}}}
		if s := standingOf(m); s.Reason != ReasonApproval || slices.Contains(s.Unapproved, "app") != want {
			t.Errorf("%s: got %+v", cause, s)
		}
	}
}

func TestARootAtAGateStillAwaitsAnEarlierEnvironment(t *testing.T) {
	t.Parallel()
	m := waitingMerge("prod")
	m.stop(record.Stop{Cause: record.After, By: "dev", Merges: []string{m.Commit}})
	m.Run.Gates = []Gate{{Name: "apply", Main: true, Roots: []string{"app"}}}
	if got := m.Awaited(); !slices.Equal(got["dev"], []string{m.Commit}) {
		t.Errorf("got %v", got)
	}
}
