package applying

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// answered returns an apply that has asked one gate, and was then stored and read again.
func answered(t *testing.T, g gates.Gate, release, open bool) *Apply {
	t.Helper()
	part := stagetest.PlannedPart("app")
	*part.Member.PlanDigest, _ = digest.Of("test", digest.StringOf("app"))
	doc, err := changeset.Compose([]changeset.Part{part}, "")
	stagetest.Must(t, err)
	a := restore(&Apply{Op: "green-1"})
	a.Policy.Env.Gate = "ship"
	a.Set = &planning.PlanSet{Document: doc, Members: map[string]*planning.PlannedMember{"app": {}}}
	if release {
		a.Release = &Release{Waiting: map[string]gating.GateAnswer{}, Plans: map[string]*planning.PlanSet{}}
	}
	stagetest.Must(t, a.reportPlan())

	r := request{GatedPlan: GatedPlan{Gate: g, Plan: a.Set}}
	r.step.Component = &project.Component{Deploy: []project.DeployPhase{{Steps: []project.Step{{Gate: &project.GateStep{Name: "go"}}}}}}
	r.Pass = map[gates.Kind]*Pass{gates.Round: {Set: a.Set, Round: 2}, gates.Wave: {Set: a.Set, Wave: 2}}[g.Kind]
	if r.Pass != nil {
		a.Later = append(a.Later, r.Pass)
	}
	v := gate.Verdict{Reason: gate.Reason{Code: gate.CodeRevoked, Message: "revoked"}}
	if open {
		v = gate.Verdict{Open: true, Basis: &gate.Record{Sources: "sources"}, Counted: []gate.Record{{ResolvedBy: "alice"}}}
	}
	q := gating.Question{Query: gate.Query{Op: g.Op, Gate: g.Name, Digest: doc.Digest}, Optional: g.Kind == gates.Hotfix}
	given := answerOf(r, q, gating.Outcome{Verdict: v})
	a.store(given)
	if g.Kind == gates.Main && !open {
		a.refuseAt(given.closure(), cover.Report{})
	}

	data, err := json.Marshal(a.Apply)
	stagetest.Must(t, err)
	stored := &Apply{}
	stagetest.Must(t, json.Unmarshal(data, stored))
	return stored
}

func TestAStoredRunListsEveryKindOfGate(t *testing.T) {
	t.Parallel()
	for _, want := range []gates.Gate{
		{Kind: gates.Main, Op: "green-1", Name: "ship"},
		{Kind: gates.Root, Op: "green-1", Name: "ship"},
		{Kind: gates.Root, Op: "green-1", Name: project.RootGate("ship", "app"), Component: "app"},
		{Kind: gates.Hotfix, Op: "green-1", Name: project.HotfixGate("ship", "app"), Component: "app"},
		{Kind: gates.Round, Op: "green-1", Name: "ship-round-2", Base: "ship", Number: 2},
		{Kind: gates.Wave, Op: "green-1", Name: "release-wave-2", Base: "release", Number: 2},
		{Kind: gates.Component, Op: "green-1", Name: "app.go", Component: "app"},
		{Kind: gates.Component, Op: "app", Name: "go", Component: "app"},
		{Kind: gates.Round, Op: "app", Name: "go-round-2", Base: "go", Number: 2},
		{Kind: gates.Owners, Op: "app", Name: gates.OwnersName("app"), Component: "app"},
	} {
		states := []gates.State{gates.Closed, gates.Open}
		if want.Kind == gates.Hotfix {
			states = []gates.State{gates.Offered}
		}
		for _, state := range states {
			t.Run(fmt.Sprint(want.Kind, " ", want.Name, " ", state), func(t *testing.T) {
				t.Parallel()
				checkListed(t, answered(t, want, want.Op == "app", state == gates.Open), want, state)
			})
		}
	}
}

func checkListed(t *testing.T, a *Apply, want gates.Gate, state gates.State) {
	t.Helper()
	want.State = state
	want.Digest = a.digest()
	if state == gates.Closed {
		want.Code = gate.CodeRevoked
	}
	var got []gates.Gate
	for _, g := range Gates(a) {
		g.Approval = gates.Approval{} // compared below
		g.Reason = ""
		got = append(got, g.Gate)
	}
	if diff := cmp.Diff([]gates.Gate{want}, got, cmp.Comparer(func(x, y digest.Digest) bool { return x == y })); diff != "" {
		t.Errorf("gates (-want +got):\n%s", diff)
	}
	waits := len(ClosedGates(a)) > 0
	if a.Release != nil {
		waits = len(a.ShutGates()) > 0
	}
	if waits != (state == gates.Closed) {
		t.Errorf("the apply waits: %v", waits)
	}
	var passed []record.Gate
	if state == gates.Open && want.Kind != gates.Root { // no root relies on it yet
		passed = []record.Gate{{Op: want.Op, Gate: want.Name, Digest: want.Digest, Sources: "sources"}}
	}
	if got := PassedGates(a); !slices.Equal(got, passed) {
		t.Errorf("the audit gets %+v, want %+v", got, passed)
	}
}
