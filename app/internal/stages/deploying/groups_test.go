package deploying

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/compose"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"
)

// grouping is a driver whose group applies end with a given outcome.
type grouping struct {
	stagetest.Hostile
	engine.Grouper

	outcome engine.GroupOutcome
}

func (g *grouping) For(engine.Repo, string, string, stage.CredentialKind) (engine.Driver, error) {
	return g, nil
}

func (*grouping) Parallel() int { return 1 }

func (*grouping) Unended() ([]engine.UnendedGroup, error) { return nil, nil }

func (*grouping) Declared(string, string, project.Root) (map[string]bool, error) {
	return map[string]bool{"id": false}, nil
}

func (*grouping) PlanGroup(_ context.Context, t engine.GroupTarget, _ engine.Sink) (p engine.PlannedGroup, err error) {
	for _, m := range t.Members {
		p.Members = append(p.Members, engine.PlannedMember{Member: m.Target.Member, Part: stagetest.PlannedPart(m.Target.Member)})
	}
	return p, nil
}

func (g *grouping) ApplyGroup(context.Context, engine.PlannedGroup, engine.Sink) (engine.GroupOutcome, error) {
	return g.outcome, nil
}

// rolledOut is a fan-out of net, app and data, which read net, and web, which reads app.
func rolledOut(t *testing.T, instance *planning.Instance) (*rollout, *grouping) {
	t.Helper()
	remote, driver := gittest.Bare(t), &grouping{}
	commit := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: stagetest.Readers(t, "auto", "net", "app net", "data net", "web app")})
	in := DeployInput{Client: stagetest.NewClient(t, remote), Commit: commit, Env: "prod", Binds: &project.Declaration{Commit: commit}, Dir: t.TempDir()}
	stagetest.Must(t, in.Client.FetchBranch(t.Context(), "main"))
	checkout, err := in.Client.Checkout(t.Context(), commit, filepath.Join(in.Dir, "tree"))
	stagetest.Must(t, err)
	st := &stage.Stage{Kinds: stagetest.Kinds(), Drivers: driver, Credentials: stage.OneSet(nil), Now: time.Now, NewID: uuid.NewString}
	d, err := deploymentOf(t.Context(), st, in, guards.Policy{Env: project.Env{Name: "prod"}}, checkout, instance)
	stagetest.Must(t, err)
	held, err := lease.Open(in.Client.Clone, "test:1:00000000", lease.SystemClock()).Acquire(t.Context(), "prod", "test", time.Minute)
	stagetest.Must(t, err)
	stagetest.Must(t, d.begin(t.Context(), held))
	selection, err := graph.SelectChanges(d.Components(), graph.Changes{Components: []string{"net"}})
	stagetest.Must(t, err)
	plan, err := fanout.Derive(d.Components(), selection, map[string]digest.Digest{})
	stagetest.Must(t, err)
	run, _ := fanout.NewRun(plan, nil)
	return &rollout{Deployment: d, in: RolloutInput{Run: run}, refused: map[string]compose.Refusal{}, composed: plan.Waves}, driver
}

// A member whose state is locked is planned neither in a group nor alone, and its outputs are
// not read.
func TestLockedMemberIsNotPlanned(t *testing.T) {
	t.Parallel()
	r, _ := rolledOut(t, nil)
	locked := guards.Locked{}
	locked.Add(r.in.Run.Plan.Order(), "mark", repository.Refusef("waits"))
	r.session.Block(locked)
	if w, err := r.planNext(t.Context()); err != nil || len(w.groups) > 0 {
		t.Fatalf("groups %v, error %v", w.groups, err)
	}
	for name, c := range r.session.Components() {
		if got := r.refused[name]; got.Kind != report.FallbackPlan {
			t.Errorf("%s in its group: %+v", name, got)
		}
		if _, err := r.plans.Step(t.Context(), stepref.Ref{Component: c}); err == nil || err.Error() != "waits" {
			t.Errorf("%s alone: %v", name, err)
		}
		if _, err := r.outputs.Public(t.Context(), name); repository.ForUser(err) == nil {
			t.Errorf("its outputs: %v", err)
		}
	}
}

// An unreached member is replanned in the same run. A dependent of a failed member never counts as
// done.
func TestFanOutGroupOutcomes(t *testing.T) {
	t.Parallel()
	const applied, failed, partial = report.OutcomeApplied, report.OutcomeFailed, report.OutcomePartial
	const unreached, unchanged = report.OutcomeNotStarted, report.OutcomeNoChanges
	type ends struct{ OK, Fail, Blocked, Due, Group []string }
	for name, tt := range map[string]struct {
		statuses []report.OutcomeStatus // of net, app, data and web
		unknown  bool
		want     ends
	}{
		"all applied":              {[]report.OutcomeStatus{applied, applied, unchanged, applied}, false, ends{OK: []string{"net", "app", "data", "web"}}},
		"one failed":               {[]report.OutcomeStatus{applied, failed, applied, unreached}, false, ends{OK: []string{"net", "data"}, Fail: []string{"app"}, Blocked: []string{"web"}}},
		"one failed, one is left":  {[]report.OutcomeStatus{applied, partial, unreached, unreached}, false, ends{OK: []string{"net"}, Fail: []string{"app"}, Blocked: []string{"web"}, Due: []string{"data"}}},
		"two are left as a group":  {[]report.OutcomeStatus{applied, unreached, failed, unreached}, false, ends{OK: []string{"net"}, Fail: []string{"data"}, Due: []string{"app", "web"}, Group: []string{"app", "web"}}},
		"the first failed":         {[]report.OutcomeStatus{failed, unreached, unchanged, unreached}, false, ends{Fail: []string{"net"}, Blocked: []string{"app", "data", "web"}}},
		"applied, its input isn't": {[]report.OutcomeStatus{partial, applied, unreached, unreached}, false, ends{Fail: []string{"net", "app"}, Blocked: []string{"data", "web"}}},
		"none was begun":           {[]report.OutcomeStatus{unreached, unreached, unreached, unreached}, false, ends{Fail: []string{"net", "app", "data", "web"}}},
		"nobody saw the end":       {[]report.OutcomeStatus{applied, partial, unreached, unchanged}, true, ends{Fail: []string{"net", "app", "data"}, Blocked: []string{"web"}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, driver := rolledOut(t, nil)
			w, err := r.planNext(t.Context())
			stagetest.Must(t, err)
			o := engine.GroupOutcome{Error: "boom", Unknown: tt.unknown}
			var rows []report.Outcome
			for i, m := range w.groups[0].Groups[0].Members {
				o.Members = append(o.Members, engine.MemberOutcome{Member: m, Status: tt.statuses[i], Outputs: map[string]engine.Output{}})
				rows = append(rows, report.Outcome{Member: m, Status: tt.statuses[i]})
			}
			driver.outcome = o
			stagetest.Must(t, r.runGroup(t.Context(), w.groups[0]))
			run := r.in.Run
			got := ends{OK: run.Of(fanout.OK), Fail: run.Of(fanout.Fail), Due: run.Due(run.Plan.Order())}
			for _, b := range run.Blocked() {
				got.Blocked = append(got.Blocked, b.Component)
			}
			c, err := compose.Of(r.composition())
			if err != nil {
				t.Fatal(err)
			}
			for _, g := range c.Groups {
				got.Group = append(got.Group, g.Members...)
			}
			if diff := cmp.Diff(tt.want, got, cmp.Transformer("none", func(s []string) []string { return append([]string{}, s...) })); diff != "" {
				t.Errorf("ends (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(rows, r.result.Groups[0].Outcome); diff != "" {
				t.Errorf("row (-want +got):\n%s", diff)
			}
			for _, result := range r.result.Results {
				if result.Status == fanout.Fail && result.Problem() == "" {
					t.Errorf("%s failed without a word", result.Component)
				}
			}
		})
	}
}

func TestFanOutGroupMembership(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change func(*rollout)
		groups [][]string
		kinds  map[string]report.FallbackKind
	}{
		"all that read each other": {func(*rollout) {}, [][]string{{"net", "app", "data", "web"}}, nil},
		"what an earlier run applied is left out": {
			func(r *rollout) { r.in.Run.Settle("net", fanout.OK, nil) }, [][]string{{"app", "web"}}, map[string]report.FallbackKind{"data": report.FallbackAlone},
		},
		"a canary goes first": {
			func(r *rollout) { r.in.Canary = []string{"net"} }, [][]string{{"app", "web"}},
			map[string]report.FallbackKind{"net": report.FallbackWaveGate, "data": report.FallbackAlone},
		},
		"none under a wave gate": {
			func(r *rollout) { r.in.WaveGate = "go" }, nil,
			map[string]report.FallbackKind{"net": report.FallbackWaveGate, "app": report.FallbackWaveGate, "data": report.FallbackWaveGate, "web": report.FallbackWaveGate},
		},
		"none of what may be live": {
			func(r *rollout) {
				r.session.Input().Project.Config.Terraform.Binary = "choudoufu"
			}, nil,
			map[string]report.FallbackKind{"net": report.FallbackLive, "app": report.FallbackLive, "data": report.FallbackLive, "web": report.FallbackLive},
		},
		"as anywhere in the environment of a pull request": {
			func(r *rollout) {
				own, _ := rolledOut(t, &planning.Instance{Protected: []project.Root{{}}})
				r.Deployment = own.Deployment
			}, [][]string{{"net", "app", "data", "web"}}, nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, _ := rolledOut(t, nil)
			tt.change(r)
			c, err := compose.Of(r.composition())
			if err != nil {
				t.Fatal(err)
			}
			r.take(c)
			var groups [][]string
			for _, g := range c.Groups {
				groups = append(groups, g.Members)
			}
			var kinds map[string]report.FallbackKind
			for _, f := range r.result.Fallbacks {
				if kinds == nil {
					kinds = map[string]report.FallbackKind{}
				}
				kinds[f.Component] = f.Kind
			}
			if diff := cmp.Diff(tt.groups, groups); diff != "" {
				t.Errorf("groups (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(tt.kinds, kinds); diff != "" {
				t.Errorf("fallbacks (-want +got):\n%s", diff)
			}
		})
	}
}
