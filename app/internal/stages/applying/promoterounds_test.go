package applying

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// released builds a release. The step "root" applies the component's member, and any other name is
// a gate.
func released(t *testing.T, waves [][]string, steps map[string][]string) *Apply {
	t.Helper()
	a := &Apply{Release: &Release{Rounds: map[string]int{}, AtGate: map[string]bool{}}}
	a.components = map[string]*project.Component{}
	a.Set = &planning.PlanSet{Selection: graph.Selection{Waves: waves}, Members: map[string]*planning.PlannedMember{}}
	for _, name := range a.Set.Selection.Order() {
		c := &project.Component{Name: name, Deploy: []project.DeployPhase{{Name: "Apply"}}}
		for i, s := range steps[name] {
			step := project.Step{Kind: "gate", Gate: &project.GateStep{Name: s}}
			if s == "root" {
				step = project.Step{Kind: "terraform-apply"}
				a.Set.Members[name] = &planning.PlannedMember{Component: name, Step: i}
				a.Set.Units = append(a.Set.Units, run.Unit{Member: name, Component: name, Phase: "Apply", Step: "terraform-apply"})
			}
			c.Deploy[0].Steps = append(c.Deploy[0].Steps, step)
		}
		a.components[name] = c
	}
	var err error
	a.State, err = run.New(run.Config{Waves: waves, DependsOn: map[string][]string{}, Units: a.Set.Units})
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// A round uses the member's preceding gate, or else the release's first.
func TestRoundUsesThePrecedingGate(t *testing.T) {
	t.Parallel()
	a := released(t, [][]string{{"net", "web"}, {"app", "shop"}}, map[string][]string{
		"net": {"root"}, "web": {"go-live", "root", "seen"}, "app": {"root"}, "shop": {"first", "second", "root", "after"},
	})
	got := map[string]string{}
	for name := range a.Set.Members {
		for _, g := range roundGate(a, name) {
			got[name] = g.Component.Name + " " + g.Step().Gate.Name
		}
	}
	want := map[string]string{"net": "web go-live", "web": "web go-live", "app": "web go-live", "shop": "shop second"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	free := released(t, [][]string{{"net"}}, map[string][]string{"net": {"root"}})
	if g := roundGate(free, "net"); g != nil {
		t.Errorf("a release without a gate asks %v", g)
	}
}

// The attempt record stores the round of each unfinished member.
func TestAttemptStoresPendingRounds(t *testing.T) {
	t.Parallel()
	a := released(t, [][]string{{"net", "web"}, {"app", "late", "shop"}}, map[string][]string{
		"net": {"root"}, "web": {"go-live", "root"}, "app": {"root"}, "late": {"root"}, "shop": {"root"},
	})
	a.Set.Members["app"].Unknown = []project.Read{{Component: "net", Output: "cidr"}}
	a.Release.Rounds = map[string]int{"late": 3, "net": 2}
	if diff := cmp.Diff(map[string]int{"app": 0, "late": 3, "net": 2}, heldForRounds(a)); diff != "" {
		t.Errorf("before anything ran (-want +got):\n%s", diff)
	}
	a.State.Members["net"].Status = run.NoChanges
	for _, name := range []string{"app", "late"} {
		a.State.Members[name].Status = run.Held
	}
	a.State.Members["shop"].Status = run.Held
	a.State.Members["shop"].Reads = []run.InputRead{{From: "net", Output: "cidr"}}
	waiting := &Pass{Round: 4, Set: &planning.PlanSet{Members: map[string]*planning.PlannedMember{"app": nil}}}
	waiting.State = run.State{Order: []string{"app"}, Members: map[string]*run.MemberState{"app": {Member: "app", Status: run.Held}}}
	a.Later = []*Pass{waiting}
	a.Gates = GateList{{Gate: applygates.Gate{Kind: applygates.Round, Op: "web", Base: "go-live", State: applygates.Closed}, Later: 1}}
	if diff := cmp.Diff(map[string]int{"app": 4, "late": 3, "shop": 0}, heldForRounds(a)); diff != "" {
		t.Errorf("while a round waits (-want +got):\n%s", diff)
	}
	at := Opened{Op: "web", Base: "go-live"}
	if n := roundAt(a, at, []string{"late"}); n != 3 {
		t.Errorf("late is asked for in round %d, want the 3 it was asked for in", n)
	}
	a.Gates[0].State = applygates.Open
	if n := roundAt(a, at, []string{"late"}); n != 5 {
		t.Errorf("after round 4 comes round %d", n)
	}
	if n := roundAt(a, Opened{Op: "shop", Base: "go-live"}, []string{"shop"}); n != 2 {
		t.Errorf("the first round at another gate is %d", n)
	}
}

// Rounds are numbered per gate, so two can share a number.
func TestRoundsHaveSeparateStatuses(t *testing.T) {
	t.Parallel()
	a := released(t, [][]string{{"app", "shop"}}, map[string][]string{"app": {"root"}, "shop": {"root"}})
	for op, status := range map[string]run.Status{"web": run.Applied, "api": run.Failed} {
		at := Opened{Op: op, Gate: "go-live-round-2", Base: "go-live"}
		state := run.State{Order: []string{op}, Members: map[string]*run.MemberState{op: {Member: op, Status: status}}}
		p := &Pass{Set: &planning.PlanSet{Document: &changeset.Document{}}, Round: 2, Opened: []Opened{at}, State: state}
		a.Later = append(a.Later, p)
		round := applygates.Gate{Kind: applygates.Round, Op: op, Name: at.Gate, Base: at.Base, Number: 2, State: applygates.Open}
		a.Gates = append(a.Gates, AskedGate{Gate: round, Later: len(a.Later)})
		g, _ := a.gateOf(p)
		reportGate(a, g)
	}
	reportGates(a)
	got := map[string]report.WaveStatus{}
	for _, r := range a.Rounds {
		got[r.Op] = r.Status
	}
	want := map[string]report.WaveStatus{"web": report.WaveApplied, "api": report.WaveFailed}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
