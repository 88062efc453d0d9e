package rootstate

import (
	"maps"
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// estateUpstream: app reads db, and db and cache read net.
func estateUpstream() map[string][]string {
	return map[string][]string{"net": nil, "db": {"net"}, "cache": {"net"}, "app": {"db", "net"}, "web": nil}
}

// runningAt returns an apply at c1 of some members, which are pending unless they have a status.
func runningAt(members ...run.MemberState) *run.State {
	s := &run.State{Commit: "c1", Independent: true, Members: map[string]*run.MemberState{}}
	for _, m := range members {
		if m.Links.Upstream == nil {
			m.Links.Upstream = estateUpstream()[m.Member]
		}
		if m.Component == "" {
			m.Component = m.Member
		}
		m.Links.State, m.Wave = m.Member, 1+len(estateUpstream()[m.Member])
		s.Order, s.Members[m.Member] = append(s.Order, m.Member), &m
	}
	return s
}

func TestAnApplyReservesWhatItMayStillChange(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		members []run.MemberState
		stops   Stops
		want    []string
	}{
		"running and pending": {
			members: []run.MemberState{{Member: "net", Status: run.Applied}, {Member: "db", Status: run.Running}, {Member: "app", Status: run.Pending}},
			want:    []string{"app", "db"},
		},
		"failed and blocked":       {members: []run.MemberState{{Member: "db", Status: run.Failed}, {Member: "app", Status: run.Blocked}}},
		"an unknown outcome":       {members: []run.MemberState{{Member: "db", Status: run.Unknown}}, want: []string{"db"}},
		"held for a later pass":    {members: []run.MemberState{{Member: "db", Status: run.Held}}, want: []string{"db"}},
		"held for want of consent": {members: []run.MemberState{{Member: "db", Status: run.Held}}, stops: Stops{"db": {Cause: record.NotApproved}}},
		"a gate follows":           {members: []run.MemberState{{Member: "web", Status: run.Applied, Links: run.Links{Gated: true}}}, want: []string{"web"}},
		"the rest of a component": {
			members: []run.MemberState{{Member: "web", Status: run.Applied}, {Member: "verify", Component: "web", Status: run.Running}},
			want:    []string{"verify", "web"},
		},
		"a reader that applied first": {
			members: []run.MemberState{{Member: "web", Status: run.Applied, Links: run.Links{Upstream: []string{"db"}}}, {Member: "db", Status: run.Applied}},
			want:    []string{"web"},
		},
	} {
		if got := Reserved(run.Passes{runningAt(c.members...)}, c.stops); !slices.Equal(got, c.want) {
			t.Errorf("%s: reserved %v, want %v", name, got, c.want)
		}
	}
}

func TestANewerApplyLeavesRelatedRootsAlone(t *testing.T) {
	t.Parallel()
	env := Env{Attempt: &record.Attempt{Beside: map[string]record.Reservation{"old": {Commit: "c1", Members: []string{"db"}}}}}
	running := map[string]*run.State{"old": runningAt(run.MemberState{Member: "db", Status: run.Running})}
	for name, c := range map[string]struct {
		selected []string
		states   map[string]string
		upstream map[string][]string
		queued   []string
	}{
		"an unrelated root":                     {selected: []string{"db", "web"}},
		"a root with a common input":            {selected: []string{"db", "cache"}},
		"a reader":                              {selected: []string{"db", "app", "web"}, queued: []string{"app"}},
		"what it reads, and that one's readers": {selected: []string{"db", "net", "cache", "web"}, queued: []string{"cache", "net"}},
		"what it no longer reads":               {selected: []string{"db", "net"}, upstream: map[string][]string{"db": nil}, queued: []string{"net"}},
		"what it now reads":                     {selected: []string{"db", "web"}, upstream: map[string][]string{"db": {"web"}}, queued: []string{"web"}},
		"a root with its state":                 {selected: []string{"db", "web", "cache"}, states: map[string]string{"web": "db"}, queued: []string{"web"}},
		"renamed":                               {selected: []string{"database", "web"}, states: map[string]string{"database": "db"}, queued: []string{"database", "web"}},
		"with another state":                    {selected: []string{"db", "web"}, states: map[string]string{"db": "new"}, queued: []string{"web"}},
	} {
		at, want := Estate{Selected: c.selected, Upstream: estateUpstream()}, Stops{"db": {Cause: record.Applying, Started: "c1"}}
		maps.Copy(at.Upstream, c.upstream)
		for _, root := range c.selected {
			id := Identity{Name: root, Component: root, State: root}
			if c.states[root] != "" {
				id.State = c.states[root]
			}
			at.Roots = append(at.Roots, id)
		}
		for _, root := range c.queued {
			want[root] = record.Stop{Cause: record.Queued, By: "db"}
		}
		if got := env.Busy(running, at); !maps.EqualFunc(got, want, func(x, y record.Stop) bool { return x.String() == y.String() }) {
			t.Errorf("%s: busy %v, want %v", name, got, want)
		}
	}
}

func TestANewerApplyLeavesTheRecordsOfBusyRoots(t *testing.T) {
	t.Parallel()
	applying := record.Stop{Cause: record.Applying, Started: "c1"}
	env := Env{
		Attempt: &record.Attempt{Commit: "c2", Token: "new"},
		Holds:   record.Holds{Stopped: Stops{"db": applying, "app": {Cause: record.Failed, Started: "c0"}, "web": {Cause: record.NotApproved}}},
	}
	busy := Stops{"db": applying, "app": {Cause: record.Queued, By: "db"}}
	a := Apply{Commit: "c2", ByRoot: true, Roots: []string{"app", "db", "web"}, Plans: map[string]Plan{"app": {}, "db": {}, "web": {Runs: true}}, Busy: busy}
	env.After(a, End{Token: "new", Stops: busy, Results: map[string]Result{"web": {Status: run.Applied, Started: true}}})
	if got := env.Holds.Stopped; got["app"].Cause != record.Failed || got["db"].Started != "c1" || got["web"].Cause != "" {
		t.Errorf("the stops are %+v, want app still failed, db still at c1, and web finished", got)
	}
}

func TestOnlyAFreedRootWithWorkStartsAnotherApply(t *testing.T) {
	t.Parallel()
	r := Range{Commits: []string{"c2", "c1"}, Merges: []record.Merge{{Commit: "c2", Changed: []string{"web"}}, {Commit: "c1", Changed: []string{"db", "web"}}}}
	applying := record.Stop{Cause: record.Applying, Started: "c1"}
	stops := Stops{"db": applying, "web": applying}
	if r.Unblocked(stops, []string{"db", "web"}) || r.Unblocked(stops, []string{"web"}) || !r.Unblocked(stops, []string{"db"}) {
		t.Error("want an apply only once web, which has a newer merge, is free")
	}
	if stops["app"] = (record.Stop{Cause: record.Queued, By: "db"}); !r.Unblocked(stops, []string{"web"}) {
		t.Error("want an apply once the root that app waits for is free")
	}
}

func TestAnApplyThatHasHandedOverStartsOnlyItsOwnRoots(t *testing.T) {
	t.Parallel()
	env := Env{Attempt: &record.Attempt{Commit: "c2", Token: "new", Beside: map[string]record.Reservation{"old": {Commit: "c1", Members: []string{"db"}}}}}
	passed := Checked("")
	guardOf := func(root string) Guard {
		return env.MayStart(Step{Path: GreenApply, Roots: []string{root}, Commit: "c1", Token: "old", Line: []string{"c2", "c1"}, Green: passed, Approvals: passed, Wanted: passed, Gates: passed, Rules: passed}).Guard
	}
	if db, web := guardOf("db"), guardOf("web"); db != "" || web != Attempt {
		t.Errorf("db is refused by %q and web by %q, want only web", db, web)
	}
	if err := env.Claim(GreenApply, record.Attempt{Commit: "c2", Token: "other host"}, "new", []string{"c2", "c1"}); err != nil || guardOf("db") != Attempt {
		t.Errorf("db may still start after a takeover: %v", err)
	}
}

func TestAHigherOrderQueuesBehindARunningRoot(t *testing.T) {
	t.Parallel()
	env := Env{Attempt: &record.Attempt{Beside: map[string]record.Reservation{"old": {Commit: "c1", Members: []string{"db"}}}}}
	at := Estate{Selected: []string{"db", "higher", "lower", "same"}, Orders: map[string]int{"higher": 1, "lower": -1}}
	for _, name := range at.Selected {
		at.Roots = append(at.Roots, Identity{Name: name, Component: name, State: name})
	}
	busy := env.Busy(map[string]*run.State{"old": runningAt(run.MemberState{Member: "db", Status: run.Running})}, at)
	if stop := busy["higher"]; len(busy) != 2 || stop.Cause != record.Queued || stop.By != "db" {
		t.Errorf("got %v", busy)
	}
}
