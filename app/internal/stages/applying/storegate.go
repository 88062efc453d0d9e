package applying

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/resume"
)

// store writes an answer into the fields that the released format of a run has for its kind. [Gates] reads them.
func (a *attempt) store(g answer) {
	if a.Release != nil && (g.Kind == applygates.Component || g.Kind == applygates.Owners) {
		a.storeInRelease(g)
		return
	}
	if warning := g.outcome.Warning; warning != "" {
		a.Warnings = lists.Union(a.Warnings, []string{warning})
	}
	p := g.asPass(a.Op)
	switch g.Kind {
	case applygates.Main:
		a.Gates = p.Gates
		a.Code = g.Code
		a.Missing = g.Missing
		a.Closed = g.Reason
	case applygates.Root:
		p.Closed = g.Reason
		a.RootGates = append(a.RootGates, p)
	case applygates.Hotfix:
		a.reportHotfix(g.GatedPlan)
	case applygates.Component:
		a.ComponentGates = slices.DeleteFunc(a.ComponentGates, func(old *Pass) bool { return old.Asked.Gate == g.Name })
		a.ComponentGates = append(a.ComponentGates, p)
		slices.SortFunc(a.ComponentGates, func(x, y *Pass) int { return strings.Compare(x.Asked.Gate, y.Asked.Gate) })
		if g.State == applygates.Closed {
			a.Waits = fmt.Sprintf("%s waits at its gate %s: %s", g.Component, g.step.Step().Gate.Name, g.Reason)
		}
	default: // a round or a wave, whose pass the execution adds
		a.Waits = g.Reason
	}
}

// asPass fills in the gate's pass, or a new one if it has none. op is the apply's.
func (g answer) asPass(op string) *Pass {
	asked := Opened{Base: g.Base, Gate: g.Name, Digest: g.Digest}
	if g.Op != op {
		asked.Op = g.Op
	}
	p := cmp.Or(g.Pass, &Pass{Set: g.Plan, Component: g.Component})
	p.Asked = &asked
	p.Code = g.Code
	p.Missing = g.Missing
	if g.State != applygates.Open {
		return p
	}
	opened := asked
	if g.Kind != applygates.Root { // Apply.Earlier gets that approval, if a root uses it
		opened.Digest = g.Approval.Digest
		opened.Sources = g.Approval.Sources
		p.ApprovedBy = g.Approval.By
	}
	p.Gates = []Opened{opened}
	return p
}

func (a *attempt) storeInRelease(g answer) {
	r := a.Release
	if g.State == applygates.Closed {
		r.Waiting[g.Component] = guards.AnswerOf(g.question, g.outcome)
		r.Plans[g.Component] = g.Plan
		return
	}
	r.Passed = append(r.Passed, g.Record())
	if g.Kind == applygates.Owners {
		return
	}
	delete(r.Waiting, g.Component)
	a.addApprovers(g.Approval.By)
	known := slices.ContainsFunc(r.Open, func(o resume.Gate) bool { return o.Op == g.Op && o.Gate == g.Name })
	if g.question.Plan != nil && !known {
		r.Open = append(r.Open, resume.Gate{Op: g.Op, Gate: g.Name, Digest: g.Approval.Digest, ApprovedBy: g.Approval.By})
	}
}
