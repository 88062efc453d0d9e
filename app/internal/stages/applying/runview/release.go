package runview

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/executor"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// Shut is a closed gate of a release. Set is nil if the gate approves a declaration and not a plan.
type Shut struct {
	guards.GateAnswer

	Set *planning.PlanSet
	// OfComponent marks a component's gate, which is also in its result.
	OfComponent bool
}

// ShutGates returns the closed gates of the release, its rounds, waves and components.
func ShutGates(a *applying.Apply) (all []Shut) {
	for _, g := range applying.Gates(a) {
		if g.State != applygates.Closed {
			continue
		}
		if g.Component != "" {
			all = append(all, Shut{Set: g.Plan, GateAnswer: *a.Gates.AnswerFor(g.Component), OfComponent: true})
			continue
		}
		reason := cmp.Or(g.Reason, fmt.Sprintf("%s %d is not approved yet", g.Kind, g.Number))
		all = append(all, Shut{Set: g.Plan, GateAnswer: guards.WithPlan(guards.GateAnswer{
			Op: g.Op, Gate: g.Name, Env: a.Policy.Env.Name, Project: a.Project, Digest: g.Digest, Reason: reason, Code: g.Code,
			Sources: g.Plan.Side().Hash(), SignFlags: guards.SignFlags(a.ApprovalRule(g.Op, g.Name)), Shut: g.Code == gate.CodeUnenforced,
		}, g.Plan.Side())})
	}
	return all
}

// ReleaseResults returns the component results of a release.
func ReleaseResults(a *applying.Apply) (*fanout.Run, executor.Rollout, error) {
	plan, err := a.Release.Plan(a)
	if err != nil {
		return nil, executor.Rollout{}, err
	}
	r, _ := fanout.NewRun(plan, nil)
	var out executor.Rollout
	for _, name := range plan.Order() {
		result, settled := componentResult(a, name)
		if !settled {
			continue
		}
		r.Settle(name, result.Status, map[string]digest.Value{})
		out.Results = append(out.Results, result)
	}
	out.Status = r.Status(a.Status == report.Refused || a.Status == report.Waiting)
	return r, out, nil
}

// componentResult returns a component's result; settled is false if it was not reached.
func componentResult(a *applying.Apply, name string) (result executor.ComponentResult, settled bool) {
	result = executor.ComponentResult{Component: name, Status: fanout.OK, Records: []executor.StepRecord{}}
	if closed := a.Gates.AnswerFor(name); closed != nil {
		result.Gate = new(*closed)
		result.Status = fanout.Gated
	}
	passes := a.Passes()
	if passes == nil {
		return result, a.Status == report.Nothing
	}
	var waits []string
	for _, u := range a.Set.Units {
		m := passes.Member(u.Member)
		if u.Component != name || m == nil {
			continue
		}
		if m.BlockedBy != "" && m.BlockedBy != name {
			return result, false
		}
		result.Add(m, 0, "")
		waits = append(waits, readsOf(m)...)
	}
	result.OK = result.Status == fanout.OK
	result.Waits = strings.Join(waits, "; ")
	return result, true
}

// readsOf describes the reads that hold a root back.
func readsOf(m *run.MemberState) []string {
	var out []string
	for _, r := range m.Reads {
		if m.Status != run.Held {
			continue
		}
		was := "which was " + r.Planned + " when it was planned and is " + r.Now
		if r.Hash == "" {
			was = "which was not known when it was planned"
		}
		out = append(out, fmt.Sprintf("%s reads %s.%s, %s", m.Member, r.From, r.Output, was))
	}
	return out
}
