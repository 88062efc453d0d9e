package applying

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/fanout"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/resume"
)

// Release is the extra state of a promote, whose component gates bind the whole document.
type Release struct {
	// AppliesOnMerge reports that merges also deploy to the environment.
	AppliesOnMerge bool `json:"appliesOnMerge"`
	// Sources has each component's source hash.
	Sources map[string]digest.Digest `json:"sources"`
	// Waiting and Open are the closed and opened gates, by component.
	Waiting map[string]gating.GateAnswer `json:"waiting"`
	Open    []resume.Gate                `json:"open"`
	// Passed has every gate that an approval opened, for the apply record.
	Passed []record.Gate `json:"passed,omitempty"`
	// Plans has the plans at closed gates, by component.
	Plans map[string]*planning.PlanSet `json:"-"`
	// AtGate are the members that wait at one of them.
	AtGate map[string]bool `json:"atGate"`
	// Rounds maps members held by an earlier promote to their round, or to 0 if none was requested yet.
	Rounds map[string]int `json:"rounds"`

	gates      gating.ManualGates
	components []*project.Component
}

// Plan is the selection in fan-out form.
func (r *Release) Plan(a *Apply) (fanout.Plan, error) {
	return fanout.Derive(r.components, a.Set.Selection, r.Sources)
}

// checkReleaseGate checks a component's gate for the whole document, or for the component's
// declaration if it has nothing but gates. A round's gate replaces the gate it is a round of.
func (ex *execution) checkReleaseGate(ctx context.Context, g planning.StepRef) (open bool, err error) {
	r, name, declared := ex.apply.Release, g.Component.Name, g.Step().Gate
	if at := ex.pass.Asked; at != nil && at.Op == name && at.Base == declared.Name {
		return true, nil
	}
	set := ex.pass.Set
	if !set.Has(name) {
		set = ex.apply.Set
	}
	answer, onlyGates := gating.GateAnswer{Approved: true}, planning.MembersOf(g.Component)[0].IsGate()
	if onlyGates {
		answer, err = r.gates.Composition(ctx, g.Component, declared, r.Sources[name])
	} else if members := guarded(g, set); len(members) > 0 {
		q := r.gates.Question(name, declared.Name, set.Document.Digest, "").AtStep(declared)
		q.Plan, q.Attempted = gatePlan(set), ex.apply.attempted()
		answer, err = q.AskFor(ctx, members)
	}
	switch {
	case err != nil:
		return false, err
	case !answer.Approved:
		r.Waiting[name], r.Plans[name] = answer, set
		return false, nil
	}
	delete(r.Waiting, name)
	approval := &ex.apply.Report.Approval
	approval.ApprovedBy = slices.Compact(slices.Sorted(slices.Values(slices.Concat(approval.ApprovedBy, answer.ApprovedBy))))
	if len(answer.ApprovedBy) > 0 {
		r.Passed = append(r.Passed, record.Gate{Op: answer.Op, Gate: answer.Gate, Digest: answer.ApprovedDigest(), Sources: gating.ApprovedSources(answer)})
	}
	known := slices.ContainsFunc(r.Open, func(o resume.Gate) bool { return o.Op == answer.Op && o.Gate == answer.Gate })
	if !onlyGates && len(answer.ApprovedBy) > 0 && !known {
		r.Open = append(r.Open, resume.Gate{Op: answer.Op, Gate: answer.Gate, Digest: answer.ApprovedDigest(), ApprovedBy: answer.ApprovedBy})
	}
	return true, nil
}

// checkOwners asks for the owners and waivers that a step of a release needs.
func (ex *execution) checkOwners(ctx context.Context, step planning.StepRef) (open bool, err error) {
	r, name := ex.apply.Release, step.Component.Name
	set, err := ex.session.ForOwners(ctx, step, ex.pass.Set)
	if err != nil || set == nil {
		return err == nil, err
	}
	answer, err := r.gates.Owners(ctx, name, ex.apply.Report.Head, set.Side())
	if answer.Approved {
		r.Passed = append(r.Passed, record.Gate{Op: answer.Op, Gate: answer.Gate, Digest: answer.Digest, Sources: gating.ApprovedSources(answer)})
	} else if err == nil {
		r.Waiting[name], r.Plans[name] = answer, set
		ex.apply.holdAtGate(step.Member())
	}
	return answer.Approved, err
}

// validGates returns the documents of a record's still valid approvals, by op.
func validGates(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, a *Apply, gates []resume.Gate) (map[string]cover.Side, error) {
	out := map[string]cover.Side{}
	for _, g := range gates {
		_, side, err := approvedAt(ctx, st, site, snap, a, Opened{Op: g.Op, Gate: g.Gate, Digest: g.Digest}, a.Set)
		if err != nil {
			return nil, err
		}
		if side.Doc != nil {
			out[g.Op] = side
		}
	}
	return out, nil
}
