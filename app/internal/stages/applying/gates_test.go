package applying

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// answered returns an apply that has asked one gate, and was then stored and read again.
func answered(t *testing.T, g applygates.Gate, release, open bool) *Apply {
	t.Helper()
	part := stagetest.PlannedPart("app")
	*part.Member.PlanDigest, _ = digest.Of("test", digest.StringOf("app"))
	doc, err := changeset.Compose([]changeset.Part{part}, "")
	stagetest.Must(t, err)
	a := &Apply{Version: Version, Op: "green-1"}
	a.Policy.Env.Gate = "ship"
	a.Set = &planning.PlanSet{Document: doc, Members: map[string]*planning.PlannedMember{"app": {}}}
	if release {
		a.Release = &Release{}
	}
	stagetest.Must(t, reportPlan(a))

	r := request{GatedPlan: GatedPlan{Gate: g, Plan: a.Set}}
	r.step.Component = &project.Component{Deploy: []project.DeployPhase{{Steps: []project.Step{{Gate: &project.GateStep{Name: "go"}}}}}}
	r.Pass = map[applygates.Kind]*Pass{applygates.Round: {Set: a.Set, Round: 2}, applygates.Wave: {Set: a.Set, Wave: 2}}[g.Kind]
	v := gate.Verdict{Reason: gate.Reason{Code: gate.CodeRevoked, Message: "revoked"}}
	if open {
		v = gate.Verdict{Open: true, Basis: &gate.Record{Sources: "sources"}, Counted: []gate.Record{{ResolvedBy: "alice"}}}
	}
	q := guards.Question{Query: gate.Query{Op: g.Op, Gate: g.Name, Digest: doc.Digest}, Optional: g.Kind == applygates.Hotfix}
	given := answerOf(r, q, guards.Outcome{Verdict: v})
	store(a, given)
	if g.Kind == applygates.Main && !open {
		refuseAt(a, given.closure(), cover.Report{})
	}

	data, err := json.Marshal(a)
	stagetest.Must(t, err)
	stored := &Apply{}
	stagetest.Must(t, json.Unmarshal(data, stored))
	return stored
}

func TestAStoredRunListsEveryKindOfGate(t *testing.T) {
	t.Parallel()
	for _, want := range []applygates.Gate{
		{Kind: applygates.Main, Op: "green-1", Name: "ship"},
		{Kind: applygates.Root, Op: "green-1", Name: "ship"},
		{Kind: applygates.Root, Op: "green-1", Name: project.RootGate("ship", "app"), Component: "app"},
		{Kind: applygates.Hotfix, Op: "green-1", Name: project.HotfixGate("ship", "app"), Component: "app"},
		{Kind: applygates.Round, Op: "green-1", Name: "ship-round-2", Base: "ship", Number: 2},
		{Kind: applygates.Wave, Op: "green-1", Name: "release-wave-2", Base: "release", Number: 2},
		{Kind: applygates.Component, Op: "green-1", Name: "app.go", Component: "app"},
		{Kind: applygates.Component, Op: "app", Name: "go", Component: "app"},
		{Kind: applygates.Round, Op: "app", Name: "go-round-2", Base: "go", Number: 2},
		{Kind: applygates.Owners, Op: "app", Name: applygates.OwnersName("app"), Component: "app"},
	} {
		states := []applygates.State{applygates.Closed, applygates.Open}
		if want.Kind == applygates.Hotfix {
			states = []applygates.State{applygates.Offered}
		}
		for _, state := range states {
			t.Run(fmt.Sprint(want.Kind, " ", want.Name, " ", state), func(t *testing.T) {
				t.Parallel()
				checkListed(t, answered(t, want, want.Op == "app", state == applygates.Open), want, state)
			})
		}
	}
}

func checkListed(t *testing.T, a *Apply, want applygates.Gate, state applygates.State) {
	t.Helper()
	want.State = state
	want.Digest = a.digest()
	if state == applygates.Closed {
		want.Code = gate.CodeRevoked
	}
	var got []applygates.Gate
	for _, g := range Gates(a) {
		g.Approval = applygates.Approval{} // compared below
		g.Reason = ""
		got = append(got, g.Gate)
	}
	if diff := cmp.Diff([]applygates.Gate{want}, got, cmp.Comparer(func(x, y digest.Digest) bool { return x == y })); diff != "" {
		t.Errorf("gates (-want +got):\n%s", diff)
	}
	waits := len(ClosedGates(a)) > 0
	if a.Release != nil && want.Component != "" {
		waits = a.Gates.AnswerFor(want.Component) != nil
	}
	if waits != (state == applygates.Closed) {
		t.Errorf("the apply waits: %v", waits)
	}
	var passed []record.Gate
	if state == applygates.Open && want.Kind != applygates.Root { // no root relies on it yet
		passed = []record.Gate{{Op: want.Op, Gate: want.Name, Digest: want.Digest, Sources: "sources"}}
	}
	if got := PassedGates(a); !slices.Equal(got, passed) {
		t.Errorf("the audit gets %+v, want %+v", got, passed)
	}
}
