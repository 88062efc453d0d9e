package rootstate

import (
	"slices"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

func TestAStepOnAnotherMachineStopsItsRoot(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name  string
		step  record.Running
		plan  Plan
		stops bool
	}{
		{name: "no lock", plan: Plan{Runs: true}, stops: true},
		{name: "this machine", step: record.Running{Machine: "here"}, plan: Plan{Runs: true}},
		{name: "a lock", step: record.Running{Locks: true}, plan: Plan{Runs: true, Locks: true}},
		{name: "a lock that the step did not take", plan: Plan{Runs: true, Locks: true}, stops: true},
		{name: "a lock that is no longer taken", step: record.Running{Locks: true}, plan: Plan{Runs: true}, stops: true},
		{name: "nothing is left of the same code", plan: Plan{Empty: true}},
		{name: "its input does not exist yet", plan: Plan{Hole: true, Runs: true}},
		{name: "a revert, which takes no lock", step: record.Running{Locks: true}, plan: Plan{Empty: true, Locks: true, Source: "reverted"}, stops: true},
	} {
		for _, byRoot := range []bool{true, false} {
			c.step.Member = "db"
			a := Apply{Machine: "here", ByRoot: byRoot, Approved: !byRoot, Plans: map[string]Plan{"db": c.plan}}
			a.Holds.Running = []record.Running{c.step}
			if got := a.Decide(cover.Report{}, time.Time{})["db"].Cause; (got == record.Unreachable) != c.stops {
				t.Errorf("%s, by root %v: the cause is %q", c.name, byRoot, got)
			}
		}
	}
}

func TestALostStepStopsTheRootsThatItReads(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, commit string
		net          Plan
		want         record.Stop
	}{
		{name: "a newer commit changes net", commit: "newer", net: Plan{Runs: true}, want: record.Stop{Cause: record.Dependency, By: "app"}},
		{name: "net has no changes", commit: "newer", net: Plan{Empty: true}},
		{name: "the lost apply had not finished net", commit: "lost", net: Plan{Runs: true}},
	} {
		a := Apply{Machine: "here", Commit: c.commit, ByRoot: true, Plans: map[string]Plan{"net": c.net, "app": {Runs: true}, "web": {Runs: true}, "dns": {Runs: true}}}
		a.Upstream = map[string][]string{"app": {"net"}, "web": {"net"}}
		a.Holds.Running = []record.Running{{Member: "app", Commit: "lost"}}
		stops := a.Decide(cover.Report{}, time.Time{})
		if got := stops["net"]; got.Cause != c.want.Cause || got.By != c.want.By {
			t.Errorf("%s: net has the stop %+v, want %+v", c.name, got, c.want)
		}
		if stops["web"].Cause != c.want.Cause || stops["dns"].Cause != "" {
			t.Errorf("%s: web should wait only with net, and dns never: %+v", c.name, stops)
		}
	}
}

func TestARequestReleasesOnlyStepsThatHaveStoppedAnApply(t *testing.T) {
	t.Parallel()
	var e Env
	e.Track(Tracked{Token: "killed", Machine: "there", Open: []record.Running{{Member: "db", Token: "killed", Machine: "there"}, {Member: "web", Token: "killed", Machine: "there"}}})
	if e.ReleaseLost(Scope{All: true}); len(e.Holds.Running) != 2 {
		t.Fatalf("a request before anyone was told leaves %+v", e.Holds.Running)
	}
	a := Apply{Range: Range{Holds: e.Holds}, Machine: "here", ByRoot: true, Plans: map[string]Plan{"db": {Runs: true}, "web": {Runs: true}}}
	e.After(a, End{Stops: a.Decide(cover.Report{}, time.Time{}), Retry: true})
	if !e.News("", nil, Chain{}, time.Time{}).Repeats() {
		t.Error("another apply is due before a request")
	}
	if refusal := e.MayStart(Step{Path: Manual, Roots: []string{"db"}, Approvals: Checked(""), Gates: Checked("")}); refusal.Effect != Fail {
		t.Errorf("a manual run gets %+v", refusal)
	}
	if e.ReleaseLost(Scope{Roots: []string{"db"}}); !slices.Equal(e.Lost(), []string{"web"}) {
		t.Errorf("after a request for db, %v are lost", e.Lost())
	}
	if e.News("", nil, Chain{}, time.Time{}).Repeats() {
		t.Error("no apply is due after the request")
	}
}

func TestARunningStepFollowsItsRenamedRoot(t *testing.T) {
	t.Parallel()
	e := Env{Holds: record.Holds{Running: []record.Running{{Member: "db", State: "s1"}, {Member: "check"}}}}
	e.Follow([]Identity{{Name: "other-check"}, {Name: "database", State: "s1"}})
	if got := e.Holds.Running; got[0].Member != "database" || got[1].Member != "check" {
		t.Errorf("the steps are %+v", got)
	}
}

func TestAnInterruptedStepIsNotRepeatedUnasked(t *testing.T) {
	t.Parallel()
	creates, updates := Plan{Runs: true, Once: true, Locks: true}, Plan{Runs: true}
	here, hole := record.Running{Machine: "here"}, Plan{Runs: true, Once: true, Hole: true}
	for _, c := range []struct {
		name   string
		step   record.Running
		plan   Plan
		byHand bool
		stops  bool
	}{
		{name: "it would create again", step: here, plan: creates, stops: true},
		{name: "a lock does not help", step: record.Running{Machine: "there", Locks: true}, plan: creates, stops: true},
		{name: "nor does that of a group", step: record.Running{Machine: "there", Group: true}, plan: creates, stops: true},
		{name: "only updates are left", step: here, plan: updates},
		{name: "nothing is left", step: here, plan: Plan{Empty: true}},
		{name: "a revert hides what it created", step: here, plan: Plan{Empty: true, Source: "reverted"}, stops: true},
		{name: "newer code after updates", step: record.Running{Machine: "here", Repeatable: true}, plan: Plan{Runs: true, Source: "newer"}},
		{name: "its upstream has not applied", step: here, plan: hole},
		{name: "a newer commit changes what it read", step: record.Running{Machine: "here", Commit: "older"}, plan: hole, stops: true},
		{name: "what it read changes in every plan", step: record.Running{Machine: "here", Started: true}, plan: hole, stops: true},
		{name: "a person runs it again", step: here, plan: creates, byHand: true},
		{name: "a person runs a newer commit", step: record.Running{Machine: "here", Commit: "older"}, plan: creates, byHand: true, stops: true},
		{name: "its group was unlocked", step: record.Running{Machine: "there", Group: true, Token: "unlocked"}, plan: creates},
		{name: "its apply is still running", step: record.Running{Machine: "here", Token: "running"}, plan: creates},
	} {
		for _, byRoot := range []bool{true, false} {
			c.step.Member = "db"
			a := Apply{Machine: "here", ByRoot: byRoot, Approved: !byRoot, ByHand: c.byHand, Beside: []string{"running"}, Plans: map[string]Plan{"db": c.plan}}
			a.Holds.Running = []record.Running{c.step}
			a.Unlocked = []record.ReleasedGroup{{OpenGroup: record.OpenGroup{Run: "unlocked", Members: []string{"db"}}}}
			if got := a.Decide(cover.Report{}, time.Time{})["db"].Cause; c.stops && got != record.Interrupted || !c.stops && got != "" {
				t.Errorf("%s, by root %v: the cause is %q", c.name, byRoot, got)
			}
		}
	}
}

func TestAStepWithAnUnknownOutcomeWaitsThroughLaterApplies(t *testing.T) {
	t.Parallel()
	var e Env
	killed := Tracked{Token: "killed", Machine: "here"}
	for _, root := range []string{"db", "web"} {
		killed.Open = append(killed.Open, record.Running{Member: root, Token: "killed", Machine: "here", Commit: "first"})
	}
	e.Track(killed)
	e.Track(Tracked{Token: "killed", Machine: "here", Unknown: []string{"db"}, Unsure: []string{"web"}})
	apply := func(commit string) Stops {
		creates := Plan{Runs: true, Once: true}
		a := Apply{Range: Range{Holds: e.Holds, Commits: []string{"second", "first"}}, Commit: commit, Machine: "here", ByRoot: true, Plans: map[string]Plan{"db": creates, "web": creates}}
		stops := a.Decide(cover.Report{}, time.Time{})
		e.Attempt = &record.Attempt{Token: commit, Commit: commit}
		e.Track(Tracked{Token: commit, Machine: "here"})
		e.After(a, End{Token: commit, Stops: stops, Results: map[string]Result{"web": {Status: run.Applied}}})
		return stops
	}
	for _, commit := range []string{"first", "first", "second"} {
		if stops := apply(commit); len(stops) != 1 || stops["db"].Cause != record.Interrupted {
			t.Fatalf("the apply of %s has the stops %+v", commit, stops)
		}
	}
	e.ReleaseLost(Scope{Roots: []string{"db"}})
	if !e.News("second", nil, Chain{}, time.Time{}).Resumes(true) {
		t.Error("no apply is due after the request")
	}
	if stops := apply("second"); len(stops) > 0 {
		t.Errorf("after the request, the stops are %+v", stops)
	}
}

func TestTheLockOfALostStepIsReleasedAtItsCommit(t *testing.T) {
	t.Parallel()
	e := Env{Applied: &record.Apply{Commit: "applied"}}
	e.Holds.Running = []record.Running{{Member: "db", Commit: "lost", Locks: true}, {Member: "round", Commit: "lost", Started: true}, {Member: "hole", Commit: "lost"}}
	for root, want := range map[string]string{"db": "lost", "round": "lost", "hole": "applied", "other": "applied"} {
		if got := e.LockedAt(root); got != want {
			t.Errorf("%s: %q, want %q", root, got, want)
		}
	}
}
