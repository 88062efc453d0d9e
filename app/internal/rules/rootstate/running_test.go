package rootstate

import (
	"slices"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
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
	e.Track("killed", "there", []record.Running{{Member: "db", Token: "killed", Machine: "there"}, {Member: "web", Token: "killed", Machine: "there"}}, nil)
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
