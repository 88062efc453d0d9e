package recording

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/app/internal/planning"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// PullQuestion asks whether a plan of a pull request, or of its merge, is approved. The note
// and the merge record both ask it, so they cannot disagree.
type PullQuestion struct {
	Site   *repository.Site
	Policy gating.Policy
	Member string
	Number int
	Plan   StoredPlan
	Who    *repository.Approvers

	// reproduced is the plan of an approved head, where the approval stored none.
	reproduced StoredPlan
	mergedAt   string // see gate.Facts
}

// pullVerdict answers a PullQuestion.
type pullVerdict struct {
	gate.Verdict

	query    gate.Query
	facts    gate.Facts
	approved cover.Side
	reliesOn []record.Reliance
	// uncovered says by member why the approval does not count.
	uncovered map[string]record.Uncovered
}

func (p StoredPlan) side() cover.Side {
	return cover.Side{Doc: p.Document, Sources: p.Shown.Sources, SourcesV1: p.Shown.SourcesV1, Code: p.Shown.Code}
}

func (q PullQuestion) prefix() string { return project.LedgerPrefix(q.Member) }

// newestApproval finds the valid approval of the plan's digest, or else the newest valid one.
func newestApproval(ctx context.Context, st *stage.Stage, snap *ledger.Snapshot, q PullQuestion) (v pullVerdict, err error) {
	v.query = gating.Query(st, q.Policy, project.OpPull(q.Number, q.Member), q.Plan.Document.Digest)
	if v.facts, err = gating.ReadFacts(ctx, snap, q.prefix(), v.query, q.Who, gate.Facts{MergedAt: q.mergedAt}); err == nil {
		v.decide(cover.Pull{}) // closed until the plans are compared
	}
	return v, err
}

func (v *pullVerdict) decide(comparison cover.Pull) {
	v.facts.Pull = &comparison
	v.Verdict = gate.Decide(v.query, v.facts)
}

func evaluatePull(ctx context.Context, st *stage.Stage, snap *ledger.Snapshot, q PullQuestion) (pullVerdict, error) {
	v, err := newestApproval(ctx, st, snap, q)
	if err != nil || v.Basis == nil || v.Basis.PlanDigest.IsZero() {
		return v, err
	}
	t := &tracer{Stage: st, PullQuestion: q, snap: snap, approval: *v.Basis}
	if v.approved, err = t.approvedPlan(ctx); err != nil || v.approved.Doc == nil {
		return v, err
	}
	traces, history := map[string]trace{}, map[string]cover.History{}
	if v.query.Rule.Signed() {
		v.approved.Code = nil // see gating.SideUnder
	}
	for _, name := range cover.OtherSources(v.approved, q.Plan.side()) {
		if v.query.Rule.Signed() { // the history is in merge records, which are not signed
			traces[name] = trace{cause: record.Uncovered{Reason: "its inputs changed after the approval, and a signed approval is only for the inputs that it names"}}
			continue
		}
		if traces[name], err = t.trace(ctx, name, v.approved.Sources[name]); err != nil {
			return v, fmt.Errorf("comparing the sources of %s with the approved ones: %w", name, err)
		}
		history[name] = traces[name].History
	}
	v.decide(cover.ByPull(v.approved, q.Plan.side(), planning.OriginOf(q.Plan.Shown).Nothing, history))
	for _, name := range slices.Sorted(maps.Keys(v.facts.Pull.Sources)) {
		for _, r := range traces[name].reliesOn {
			if !slices.Contains(v.reliesOn, r) {
				v.reliesOn = append(v.reliesOn, r)
			}
		}
	}
	v.uncovered = map[string]record.Uncovered{}
	for _, u := range v.facts.Pull.Uncovered() {
		v.uncovered[u.Member] = WithCause(u.Reason, traces[u.Member].cause)
	}
	return v, nil
}

// approvedPlan loads the plan that was approved. An approval that names only a head gets the
// document of a plan with its digest, and the sources that this head has.
func (t *tracer) approvedPlan(ctx context.Context) (cover.Side, error) {
	side, err := gating.ApprovedSide(t.snap, t.prefix(), t.approval.PlanDigest, t.approval.Sources)
	if t.isPlanOf(t.approval) && side.Sources == nil { // approved with --sources, which stores no plan
		return t.Plan.side(), err
	}
	if err != nil || !t.approval.HeadOnly() || t.Policy.Rule(t.approval.Op, t.approval.Gate).Signed() {
		return side, err
	}
	for _, plan := range []StoredPlan{t.Plan, t.reproduced} {
		if plan.Document != nil && digest.Same(plan.Document.Digest, t.approval.PlanDigest) && gating.Withheld(plan.Document) == "" {
			side.Doc, side.Code = plan.Document, maps.Clone(plan.Shown.Code)
			if origin := planning.OriginOf(plan.Shown); origin.Head == t.approval.Head && origin.Base == t.approval.Base {
				return plan.side(), nil
			}
		}
	}
	if err := t.load(ctx); err != nil {
		return side, err
	}
	if len(t.then.Sources) > 0 && t.sameVars(ctx) {
		side.Sources = t.then.Sources
	}
	for name := range side.Code {
		if side.Sources[name] != t.Plan.Shown.Sources[name] {
			delete(side.Code, name) // what other sources run is not known
		}
	}
	return side, nil
}

// isPlanOf reports whether an approval names the digest and sources of the question's plan, and the
// ledger may store it.
func (q PullQuestion) isPlanOf(approval gate.Record) bool {
	return approval.Sources != "" && approval.Sources == cover.SourcesHash(q.Plan.Shown.Sources) &&
		digest.Same(q.Plan.Document.Digest, approval.PlanDigest) && gating.Withheld(q.Plan.Document) == ""
}

// addsUp reports whether a new approval of the question's plan would count together with an earlier one.
func (q PullQuestion) addsUp(approval gate.Record) bool {
	if approval.HeadOnly() {
		origin := planning.OriginOf(q.Plan.Shown)
		return approval.Head == origin.Head && approval.Base == origin.Base
	}
	return approval.Sources == cover.SourcesHash(q.Plan.Shown.Sources)
}

// sameVars reports whether the approved plan's base declares the environment's current vars.
func (t *tracer) sameVars(ctx context.Context) bool {
	env := t.Policy.Env
	then, err := t.Site.Bound(ctx, t.approval.Base)
	return err == nil && slices.ContainsFunc(then.Envs(env.Name), func(e project.Env) bool {
		return e.Name == env.Name && maps.EqualFunc(e.Vars, env.Vars, digest.Equal)
	})
}

// ApprovalOfPull reports whether the approvals of an open pull request would count if it
// were merged with this plan.
func ApprovalOfPull(ctx context.Context, st *stage.Stage, snap *ledger.Snapshot, q PullQuestion) (report.Approval, error) {
	v, err := evaluatePull(ctx, st, snap, q)
	if err != nil {
		return report.Approval{Status: report.Pending}, err
	}
	a := report.ApprovalOf(v.Verdict)
	switch {
	case len(v.Partial) > 0 && q.addsUp(v.Partial[0]):
		return a, nil
	case v.Open:
		if a.Behind = v.facts.Pull.Behind; !v.ByDigest.Satisfied {
			a.Approved = &v.Basis.PlanDigest
		}
		return a, nil
	case v.ByDigest.Satisfied && gating.Withheld(q.Plan.Document) != "":
		// Approving again cannot help, and blockMerge must be able to open.
		v.facts.Pull = nil
		a = report.ApprovalOf(gate.Decide(v.query, v.facts))
		a.NotStored = true
		return a, nil
	}
	a = a.ChangedSince(cmp.Or(v.Basis, v.ByDigest.Mismatch))
	if a.Partial = nil; v.Code == gate.CodeTooFew {
		a.Code = gate.CodeOtherSources
		a = a.ChangedSince(&v.Partial[0])
	}
	links := DiffLinks{Site: q.Site}
	for _, name := range slices.Sorted(maps.Keys(v.uncovered)) {
		u := v.uncovered[name]
		a.Uncovered = append(a.Uncovered, report.Cover{Member: name, Status: report.Uncovered, Reason: u.Reason, Diff: links.To(ctx, u)})
	}
	return a, nil
}
