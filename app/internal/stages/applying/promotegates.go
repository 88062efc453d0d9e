package applying

import (
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/resume"
)

// Release is the extra state of a promote, whose component gates bind the whole document.
type Release struct {
	// AppliesOnMerge reports that merges also deploy to the environment.
	AppliesOnMerge bool `json:"appliesOnMerge"`
	// Sources has each component's source hash.
	Sources map[string]digest.Digest `json:"sources"`
	// Open lists the approvals of component gates, for the resume record.
	Open []resume.Gate `json:"open"`
	// AtGate are the roots that wait at such a gate.
	AtGate map[string]bool `json:"atGate"`
	// Rounds has the round of each root that an earlier promote left waiting for one, or 0 if none was requested yet.
	Rounds map[string]int `json:"rounds"`

	gates      guards.ManualGates
	components []*project.Component
}

// Plan is the selection in fan-out form.
func (r *Release) Plan(a *Apply) (fanout.Plan, error) {
	return fanout.Derive(r.components, a.Set.Selection, r.Sources)
}

// closedInRelease returns the gates at which the components of a release wait, by component.
func closedInRelease(gates GateList) (all []GatedPlan) {
	for _, g := range gates.Where(func(g AskedGate) bool { return g.Result != nil }) {
		closed := GatedPlan{Gate: g.Gate}
		if set := g.Part.Set; set != nil && digest.Same(set.Document.Digest, g.Digest) {
			closed.Plan = set
		}
		all = append(all, closed)
	}
	slices.SortFunc(all, func(x, y GatedPlan) int { return strings.Compare(x.Component, y.Component) })
	return all
}

// releaseKind tells a gate for a component's owners from one of its gate steps, by name.
func releaseKind(name string) applygates.Kind {
	if applygates.KindOf(name, "") == applygates.Owners {
		return applygates.Owners
	}
	return applygates.Component
}

// releaseRequest returns the request for a gate step of a release. The approval is of the whole plan, or of the
// component's declaration if it has only gate steps. None is needed if the gate protects no changes, or if this pass
// is an approved round of that gate.
func (ex *execution) releaseRequest(step stepref.Ref) (_ request, needed bool) {
	a := ex.apply
	g := applygates.Gate{Kind: applygates.Component, Op: step.Component.Name, Name: step.Step().Gate.Name, Component: step.Component.Name}
	round, inRound := a.gateOf(ex.pass)
	if inRound && a.byComponents() && round.Op == g.Op && round.Base == g.Name {
		return request{}, false
	}
	set := ex.pass.Set
	if !set.Has(g.Component) {
		set = a.Set
	}
	r := request{GatedPlan: GatedPlan{Gate: g, Plan: set}, step: step}
	if stepref.Members(step.Component)[0].IsGate() {
		return r, true
	}
	r.Digest = set.Document.Digest
	r.members = guarded(step, set)
	if len(r.members) == 0 {
		a.Gates = a.Gates.Without(holdsComponent(g.Component))
		return request{}, false
	}
	return r, true
}

// checkOwners reports whether a step of a release has the owners and waivers that it needs.
func (ex *execution) checkOwners(ctx context.Context, step stepref.Ref) (bool, error) {
	set, err := ex.session.ForOwners(ctx, step, ex.pass.Set)
	if err != nil || set == nil {
		return err == nil, err
	}
	g := applygates.Gate{Kind: applygates.Owners, Op: step.Component.Name, Component: step.Component.Name}
	open, err := ex.asker().opens(ctx, request{GatedPlan: GatedPlan{Gate: g, Plan: set}})
	if err == nil && !open {
		ex.apply.holdAtGate(step.Member())
	}
	return open, err
}

// validGates returns, by component, the approved plans that a resume record names and whose approvals are still valid.
func (rn *runner) validGates(ctx context.Context, open []resume.Gate) (map[string]cover.Side, error) {
	a := rn.apply
	out := map[string]cover.Side{}
	for _, g := range open {
		_, side, err := rn.asker().approvedAt(ctx, rn.snap, Opened{Op: g.Op, Gate: g.Gate, Digest: g.Digest}, a.Set)
		if err != nil {
			return nil, err
		}
		if side.Doc != nil {
			out[g.Op] = side
		}
	}
	return out, nil
}
