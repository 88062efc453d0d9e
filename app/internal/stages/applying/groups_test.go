package applying

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/run"
)

// An approval covers any value passed within a group, but not one from outside.
func TestAValueFromWithinAGroupHasNotMoved(t *testing.T) {
	t.Parallel()
	read := func(from, hash string) run.InputRead { return run.InputRead{From: from, Output: "id", Hash: hash} }
	earlier := &planning.PlannedMember{Reads: []run.InputRead{read("data", "a")}, Within: []run.InputRead{read("net", "")}}
	for name, tt := range map[string]struct {
		now   []run.InputRead
		moved int
	}{
		"the group's value exists now": {[]run.InputRead{read("data", "a"), read("net", "x")}, 0},
		"another one moved":            {[]run.InputRead{read("data", "b"), read("net", "x")}, 1},
		"one that was not read":        {[]run.InputRead{read("dns", "a")}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := &planning.PlannedMember{Reads: tt.now}
			if got := movedSince(m, earlier); len(got) != tt.moved {
				t.Errorf("%d moved, want %d: %v", len(got), tt.moved, got)
			}
		})
	}
}

func TestARoundNamesOnlyTheOutputsThatWereUnknown(t *testing.T) {
	t.Parallel()
	earlier := &planning.PlannedMember{Unknown: []project.Read{{Component: "net", Output: "subnets"}}}
	now := &planning.PlannedMember{Reads: []run.InputRead{{From: "net", Output: "subnets", Hash: "a"}, {From: "net", Output: "vpc", Hash: "b"}}}
	if got := knownToDiffer(movedSince(now, earlier), earlier); len(got) != 1 || got[0].Output != "subnets" {
		t.Errorf("got %v", got)
	}
}

// A root that had no plan at first needs a round, even if it is later planned in a group. The outputs that it read are
// compared with those of every earlier plan.
func TestReadsOfEveryEarlierPlanAreCompared(t *testing.T) {
	t.Parallel()
	known := func(hash string) *planning.PlannedMember {
		return &planning.PlannedMember{Reads: []run.InputRead{{From: "net", Output: "id", Planned: hash, Hash: hash}}}
	}
	hole := &planning.PlannedMember{Unknown: []project.Read{{Component: "net", Output: "id"}}}
	grouped := &planning.PlannedMember{Within: []run.InputRead{{From: "net", Output: "id"}}}
	for name, tt := range map[string]struct {
		plans []*planning.PlannedMember
		now   *planning.PlannedMember
		want  []run.InputRead
	}{
		"a hole, in a group now":       {[]*planning.PlannedMember{hole}, grouped, []run.InputRead{{From: "net", Output: "id", Planned: run.NotKnown, Now: run.InGroup}}},
		"a hole before, in groups now": {[]*planning.PlannedMember{hole, grouped}, grouped, []run.InputRead{{From: "net", Output: "id", Planned: run.NotKnown, Now: run.InGroup}}},
		"another value before a group": {[]*planning.PlannedMember{known("a"), grouped}, known("b"), []run.InputRead{{From: "net", Output: "id", Planned: "a", Now: "b", Hash: "a"}}},
		"there and back":               {[]*planning.PlannedMember{known("a"), known("b")}, known("a"), []run.InputRead{{From: "net", Output: "id", Planned: "b", Now: "a", Hash: "b"}}},
		"in groups all along":          {[]*planning.PlannedMember{grouped, grouped}, grouped, nil},
		"one value all along":          {[]*planning.PlannedMember{known("a"), grouped}, known("a"), nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			set := func(m *planning.PlannedMember) *planning.PlanSet {
				return &planning.PlanSet{Members: map[string]*planning.PlannedMember{"app": m}}
			}
			a := &Apply{Pass: Pass{Set: set(tt.plans[0])}}
			for _, m := range tt.plans[1:] {
				a.Later = append(a.Later, &Pass{Set: set(m)})
			}
			if diff := cmp.Diff(tt.want, a.moved(set(tt.now))["app"]); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestGroupMembersWaitTogether(t *testing.T) {
	t.Parallel()
	set := &planning.PlanSet{Members: map[string]*planning.PlannedMember{
		"net": {Component: "net", Group: "net"}, "app": {Component: "app", Group: "net"}, "dns": {Component: "dns"}, "log": {Component: "log"},
	}, Groups: []*planning.GroupPlan{{ID: "net", Members: []string{"net", "app"}}}}
	s, err := run.New(run.Config{
		Waves: [][]string{{"log", "net", "app"}, {"dns"}}, DependsOn: map[string][]string{"app": {"net"}, "dns": {"net"}},
		Units: []run.Unit{{Member: "log", Component: "log"}, {Member: "net", Component: "net", Group: "net"}, {Member: "app", Component: "app", Group: "net"}, {Member: "dns", Component: "dns"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	got := set.WithDependents(run.Passes{&s}, []string{"app"})
	if diff := cmp.Diff([]string{"net", "app", "dns"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
