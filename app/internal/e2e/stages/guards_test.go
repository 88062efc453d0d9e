//go:build e2e || soak

package stages_test

import (
	"cmp"
	"context"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/deploying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/graph"
	"github.com/chant-bot/chant/engine/report"
)

// queuedPlanner calls a function while root c has its plan and waits for a worker.
type queuedPlanner struct {
	*valuePlanner

	meanwhile func()
}

func (p queuedPlanner) For(engine.Repo, string, string, stage.CredentialKind) (engine.Driver, error) {
	return p, nil
}

func (queuedPlanner) Place(context.Context, engine.Target) (string, error) { return "", nil }

func (queuedPlanner) Outputs(context.Context, engine.Target) (map[string]engine.Output, error) {
	return map[string]engine.Output{}, nil
}

func (p queuedPlanner) Apply(ctx context.Context, plan engine.Planned, sink engine.Sink) (engine.Outcome, error) {
	if plan.Target.Member == "c" {
		p.meanwhile()
	}
	return p.valuePlanner.Apply(ctx, plan, sink)
}

// attempt runs a command once. It reports whether that succeeded, or else the gate at which it waits.
type attempt func() (succeeded bool, waits *guards.GateAnswer)

func (e *estate) outcome(a *applying.Apply, err error) (bool, *guards.GateAnswer) {
	e.check(err)
	if a.Release != nil && len(runview.ShutGates(a)) > 0 {
		return false, &runview.ShutGates(a)[0].GateAnswer
	}
	if closed := applying.ClosedGates(a); len(closed) > 0 {
		return false, &guards.GateAnswer{Op: a.Op, Gate: closed[0].Name, Digest: closed[0].Digest, Sources: closed[0].Plan.Side().Hash()}
	}
	return a.Report.Status == report.Applied, nil
}

// changeBAndC makes a green commit that changes two roots of one wave. c has a gate of its own.
func changeBAndC(e *estate) {
	e.tip = gittest.Write(e.t, e.remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"c.component.json": []byte(gatedComponent), rootB: []byte("# b = 2\n"), rootC: []byte("# c = 2\n")}})
	e.git("update-ref", "refs/tags/ci/green/"+e.tip, e.tip)
}

func (e *estate) greenApply() (bool, *guards.GateAnswer) {
	return e.outcome(e.tryApply(applying.ApplyInput{Env: "prod"}))
}

// rollOut is a fan-out of the tip's changes.
func rollOut(e *estate, in deploying.RolloutInput) attempt {
	base := e.tip
	changeBAndC(e)
	return func() (bool, *guards.GateAnswer) {
		ctx, client := e.t.Context(), e.client()
		e.check(client.FetchBranch(ctx, "main"))
		binds, err := client.Declaration(ctx, e.tip)
		e.check(err)
		d, err := deploying.OpenDeployment(ctx, e.Stage, deploying.DeployInput{Client: client, Commit: e.tip, Env: "prod", Binds: binds, Dir: e.t.TempDir()})
		e.check(err)
		selection, err := d.SelectChanged(ctx, base)
		e.check(err)
		return e.rollOutOf(d, selection, in)
	}
}

func (e *estate) rollOutOf(d *deploying.Deployment, selection graph.Selection, in deploying.RolloutInput) (_ bool, waits *guards.GateAnswer) {
	sources, err := d.Sources(e.t.Context(), selection.Order())
	e.check(err)
	plan, err := fanout.Derive(d.Components(), selection, sources)
	e.check(err)
	in.Sources = sources
	in.Run, _ = fanout.NewRun(plan, nil)
	out, err := d.RollOut(e.t.Context(), in)
	e.check(err)
	waits = out.Gate
	for _, result := range out.Results {
		waits = cmp.Or(waits, result.Gate)
	}
	return out.Status == fanout.OK, waits
}

// guardedPaths prepare an estate, and return how to apply b and c.
var guardedPaths = map[string]func(e *estate) attempt{
	"apply": func(e *estate) attempt {
		changeBAndC(e)
		return e.greenApply
	},
	"apply by root": func(e *estate) attempt {
		e.declare(`{"name": "prod", "branch": "main", "applyOnMerge": true, "applyBy": "root"}`)
		changeBAndC(e)
		return e.greenApply
	},
	"promote": func(e *estate) attempt {
		changeBAndC(e)
		return func() (bool, *guards.GateAnswer) {
			in := applying.ApplyInput{Client: e.client(), Branch: "main", Env: "prod", Gate: "ship", Dir: e.t.TempDir(), Journal: noJournal{}}
			return e.outcome(applying.Promote(e.t.Context(), e.Stage, applying.PromoteInput{ApplyInput: in, Head: e.tip}))
		}
	},
	"drift correction": func(e *estate) attempt {
		changeBAndC(e)
		e.planner.state["b"], e.planner.state["c"] = "2", "2"
		e.applyIn("prod", report.Nothing)
		e.planner.state["b"], e.planner.state["c"] = "1", "1"
		return func() (bool, *guards.GateAnswer) {
			return e.outcome(e.tryApply(applying.ApplyInput{Env: "prod", Correct: []string{"b", "c"}}))
		}
	},
	"fan-out":         func(e *estate) attempt { return rollOut(e, deploying.RolloutInput{Gate: "ship"}) },
	"fan-out by wave": func(e *estate) attempt { return rollOut(e, deploying.RolloutInput{WaveGate: "ship"}) },
}

// guardedRun approves the gates of one path, and remembers the last approval at each kind.
type guardedRun struct {
	*estate

	run                attempt
	ofRun, ofComponent gate.Act
}

// interrupt approves and runs until c waits for a worker, and then calls meanwhile.
func (r *guardedRun) interrupt(meanwhile func()) (succeeded bool, waits *guards.GateAnswer) {
	r.t.Helper()
	reached := false
	r.Drivers = queuedPlanner{r.planner, func() { reached = true; meanwhile() }}
	for range 4 {
		if succeeded, waits = r.run(); reached || waits == nil {
			break
		}
		if act := r.approveAnswer(*waits); act.Gate == "go" || strings.HasPrefix(act.Gate, "c.go") {
			r.ofComponent = act
		} else {
			r.ofRun = act
		}
	}
	if !reached {
		r.t.Fatalf("c is never reached; the run waits at %+v", waits)
	}
	return succeeded, waits
}

// stops checks that a guard keeps c from applying, and returns the gate at which the run then waits.
func (r *guardedRun) stops(guard string, meanwhile func()) *guards.GateAnswer {
	r.t.Helper()
	succeeded, waits := r.interrupt(meanwhile)
	if succeeded || r.planner.state["c"] != "1" {
		r.t.Fatalf("after %s, c is at %s and the run succeeded: %v", guard, r.planner.state["c"], succeeded)
	}
	return waits
}

func (r *guardedRun) revokeAt(act gate.Act) {
	_, err := approving.Revoke(r.t.Context(), r.Stage, r.client(), approving.Revocation{Act: act})
	r.check(err)
}

func (e *estate) approveAnswer(at guards.GateAnswer) gate.Act {
	act := gate.Act{Op: at.Op, Gate: at.Gate, Env: "prod", By: "github:alice"}
	in := approving.HandApproval{Client: e.client(), Approval: gate.Approval{Act: act, Digest: at.Digest, Sources: at.Sources}}
	var err error
	in.Declaration, err = in.Client.Declaration(e.t.Context(), e.tip)
	e.check(err)
	_, err = approving.Approve(e.t.Context(), e.Stage, in)
	e.check(err)
	return act
}
