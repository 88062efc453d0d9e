package recording

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// PullQuestion asks whether a plan of a pull request, or of its merge, is approved. The note
// and the merge record both ask it, so they cannot disagree.
type PullQuestion struct {
	Client  *repository.Client
	Policy  guards.Policy
	Project string
	Number  int
	Plan    StoredPlan
	Who     *repository.Approvers

	// reproduced is the approved head planned again, if the approval stored no plan.
	reproduced StoredPlan
	mergedAt   string // see gate.Facts
	// partly lets an approval count for the members that it covers, although others are uncovered.
	partly bool
	// beforePolicies ignores policy denials, and leaves them to the apply. They may be caused by other merges, and go
	// away once those have applied.
	beforePolicies bool
}

// pullVerdict answers a PullQuestion.
type pullVerdict struct {
	gate.Verdict

	query    gate.Query
	facts    gate.Facts
	approved cover.Side
	stored   bool // the ledger already has the approved plan
	below    includedMerges
	reliesOn []record.Reliance
	// uncovered says by member why the approval does not count.
	uncovered map[string]record.Uncovered
}

func (p StoredPlan) side() cover.Side { return p.Shown.Side(p.Document) }

func (p StoredPlan) gatePlan() gate.Plan {
	return gate.Plan{Side: p.side(), Nothing: planning.OriginOf(p.Shown).Nothing}
}

func (q PullQuestion) prefix() string { return project.LedgerPrefix(q.Project) }

// newestApproval finds the valid approval of the plan's digest, or else the newest valid one.
func newestApproval(ctx context.Context, st *stage.Stage, snap *ledger.Snapshot, q PullQuestion) (v pullVerdict, err error) {
	v.query = guards.GateQuery(st, q.Policy, project.OpPull(q.Number, q.Project), q.Plan.Document.Digest)
	origin := planning.OriginOf(q.Plan.Shown)
	if q.Who != nil {
		repository.SetPlanned(q.Who, func() (string, error) { return q.Client.PlannedCommit(ctx, q.Number, origin.Base, origin.Head) })
	}
	v.facts = gate.Facts{MergedAt: q.mergedAt, Owners: gate.Owners{ByMember: true, Asked: gate.Record{Head: origin.Head, Base: origin.Base}}}
	v.facts, err = guards.ReadFacts(ctx, snap, q.prefix(), v.query, q.Who, v.facts, q.Plan.gatePlan(), q.reproduced.gatePlan())
	if err == nil {
		v.decide(cover.Pull{}) // assume that the plans differ until they are compared
	}
	return v, err
}

func (v *pullVerdict) decide(comparison cover.Pull) {
	v.facts.Pull = &comparison
	v.Verdict = gate.Decide(v.query, v.facts)
}

func evaluatePull(ctx context.Context, st *stage.Stage, snap *ledger.Snapshot, q PullQuestion) (pullVerdict, error) {
	v, err := newestApproval(ctx, st, snap, q)
	if err != nil {
		return v, err
	}
	approval := cover.Merge{History: map[string]cover.History{}, Quorum: v.query.Rule.MinApprovals}
	v.below, err = q.below(ctx, st, snap)
	if err != nil {
		return v, err
	}
	approval.Includes = slices.Concat(v.below.unapproved, v.below.unreviewed)
	v.facts.Owners.Below = approval.Includes
	v.decide(cover.Pull{})
	if v.Basis == nil || v.Basis.PlanDigest.IsZero() {
		return v, nil
	}
	t := &tracer{Stage: st, PullQuestion: q, snap: snap, approval: *v.Basis}
	v.approved, v.stored, err = t.approvedPlan(ctx)
	if err != nil || v.approved.Doc == nil {
		return v, err
	}
	traces := map[string]trace{}
	if v.query.Rule.Signed() {
		v.approved.Code = nil // see guards.SideUnder
	}
	for _, name := range cover.OtherSources(v.approved, q.Plan.side()) {
		if v.query.Rule.Signed() { // unsigned merge records must not widen a signed approval
			traces[name] = trace{cause: record.Uncovered{Reason: "its inputs changed after the approval, and a signed approval is only for the inputs that it names"}}
			continue
		}
		if traces[name], err = t.trace(ctx, name, v.approved.Sources[name]); err != nil {
			return v, fmt.Errorf("comparing the sources of %s with the approved ones: %w", name, err)
		}
		approval.History[name] = traces[name].History
	}
	if err := q.addFeeding(snap, v.below, approval.History); err != nil {
		return v, fmt.Errorf("reading the merges that change outputs: %w", err)
	}
	own := v.ofBasis()
	approval.Reviewers = own.Reviewers
	approval.Applied = history.AppliedUnder(snap, q.prefix(), q.Policy, *v.Basis, v.Basis.Base, planning.OriginOf(q.Plan.Shown).Base)
	approval.Side = v.approved
	approval.Approvers = gate.Names(own.Counted)
	approval.Lacks, approval.Unwaived = own.ForMerge()
	approval.Lacks, err = q.withLapsedOwners(ctx, snap, v, traces, approval.Lacks)
	if err != nil {
		return v, err
	}
	if len(slices.DeleteFunc(own.Counted, gate.Record.HeadOnly)) < approval.Quorum {
		approval.Side = approval.WithDownloads(onlyPinned)
	}
	fresh := q.Plan.side().AssumingUnhidden(v.approved) // the apply will compare the hidden values
	// Keep the denials if one must not be waived by an earlier merge's author. The apply could not check that, because
	// it does not know which merges this plan included.
	if q.beforePolicies && !slices.ContainsFunc(own.Missing, func(n gate.Need) bool { return n.Denied && n.NotBy != "" }) {
		fresh = fresh.WithoutDenials()
	}
	comparison := cover.ForPull(approval, fresh, planning.OriginOf(q.Plan.Shown).Nothing)
	// A member that fails to plan does not void the approval of the others. The apply decides about that member.
	comparison.Members = slices.DeleteFunc(comparison.Members, func(c cover.Verdict) bool {
		m, _ := q.Plan.Document.Member(c.Member)
		return m.Status == changeset.Failed
	})
	v.uncovered = map[string]record.Uncovered{}
	for _, u := range comparison.Uncovered() {
		v.uncovered[u.Member] = WithCause(u.Reason, traces[u.Member].cause)
	}
	if q.partly {
		comparison = comparison.CoveredPart()
	}
	v.decide(comparison)
	for _, name := range slices.Sorted(maps.Keys(v.facts.Pull.Sources)) {
		for _, r := range traces[name].reliesOn {
			if !slices.Contains(v.reliesOn, r) {
				v.reliesOn = append(v.reliesOn, r)
			}
		}
	}
	return v, nil
}

// ofBasis returns the gate's verdict on the plan that was approved, instead of the current one.
func (v *pullVerdict) ofBasis() gate.Verdict {
	q := v.query
	q.Digest = v.Basis.PlanDigest
	facts := v.facts
	facts.Pull = nil
	return gate.Decide(q, facts)
}

// approvedPlan loads the plan that was approved. If the ledger lacks it, it looks for a plan at hand with the approved
// digest and source hash. For an approval without a hash, it uses the sources of the approved head.
func (t *tracer) approvedPlan(ctx context.Context) (side cover.Side, stored bool, err error) {
	a := t.approval
	side, err = guards.ApprovedSide(t.snap, t.prefix(), a.PlanDigest, a.Sources)
	if err != nil || side.Sources != nil || a.Sources+a.Head == "" {
		return side, true, err
	}
	if a.HeadOnly() && t.Policy.Rule(a.Op, a.Gate).Signed() {
		return side, true, nil
	}
	for _, plan := range []StoredPlan{t.reproduced, t.Plan} {
		if plan.Document == nil || !digest.Same(plan.Document.Digest, a.PlanDigest) || guards.NotStored(t.snap, t.prefix(), plan.Document, plan.Shown) {
			continue
		}
		found := plan.side()
		origin := planning.OriginOf(plan.Shown)
		otherCommits := origin.Head != a.Head || origin.Base != a.Base
		if !found.Has(a.Sources) && otherCommits {
			if found, err = t.atApprovedHead(ctx, found); err != nil {
				return side, false, err
			}
		}
		switch {
		case a.HeadOnly() && found.Sources != nil:
			return found.WithDownloads(onlyPinned), false, nil
		case a.Sources != "" && a.Sources == found.Hash():
			return found, false, nil
		case a.Sources != "" && a.Sources == found.WithChangedInputs(nil).Hash():
			return found.WithChangedInputs(nil), false, nil
		case found.Has(a.Sources): // an older form of the hash, which does not cover the evidence
			found.Evidence = nil
			return found, false, nil
		}
		side.Doc = plan.Document
	}
	return side, false, nil
}

// onlyPinned drops the downloads whose version the approved commit does not pin.
func onlyPinned(_ string, all []terraform.Download) []terraform.Download {
	return terraform.OnlyPinned(all)
}

// atApprovedHead returns a plan with the source hashes that its members have at the approved head. It has none if those
// are unknown, or if the environment's vars have changed.
func (t *tracer) atApprovedHead(ctx context.Context, plan cover.Side) (cover.Side, error) {
	side := cover.Side{Doc: plan.Doc, Evidence: plan.Evidence}
	if err := t.load(ctx); err != nil {
		return side, err
	}
	if len(t.then.Sources) > 0 && t.sameVars(ctx) {
		side.Sources = t.then.Sources
	}
	return side, nil
}

// addsUp reports whether a new approval of the question's plan would count together with an earlier one.
func (q PullQuestion) addsUp(approval gate.Record) bool {
	if approval.HeadOnly() {
		origin := planning.OriginOf(q.Plan.Shown)
		return approval.Head == origin.Head && approval.Base == origin.Base
	}
	return approval.Sources == q.Plan.Shown.Hash()
}

// sameVars reports whether the approved plan's base declares the environment's current vars.
func (t *tracer) sameVars(ctx context.Context) bool {
	env := t.Policy.Env
	then, err := t.Client.Bound(ctx, t.approval.Base)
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
	a := v.approval(ctx, q, snap)
	if v.query.Rule.MergeApproves && !q.Policy.ReviewRules {
		a = a.OrByMerge()
	}
	a.Includes = v.below.rows
	a.Unreviewed = v.below.unreviewedRows
	a.UnknownAuthors = v.below.unknownAuthors()
	a.Needs = v.facts.Owners.Needs
	a.Missing = slices.DeleteFunc(a.Missing, func(n gate.Need) bool { return n.Lapsed(q.Plan.side()) })
	return a, nil
}

func (v *pullVerdict) approval(ctx context.Context, q PullQuestion, snap *ledger.Snapshot) report.Approval {
	a := report.ApprovalOf(v.Verdict)
	switch {
	case len(v.Partial) > 0 && q.addsUp(v.Partial[0]):
		return a
	case v.Code == gate.CodeAuthor && v.ByDigest.Satisfied:
		a.Partial = gate.Names(v.ofBasis().Counted)
		a.Uncovered = v.uncoveredRows(ctx, q)
		return a
	case v.Open:
		a.Behind = v.facts.Pull.Behind
		if !v.ByDigest.Satisfied {
			a.Approved = &v.Basis.PlanDigest
		}
		return a
	case v.ByDigest.Satisfied && q.cannotBeStored(snap, v.query.Digest):
		// The plan cannot be stored, so approving again would not help. Accept the approval of its digest, or blockMerge
		// would block the pull request forever.
		v.facts.Pull = nil
		v.facts.Owners.ByMember = false
		a = report.ApprovalOf(gate.Decide(v.query, v.facts))
		a.NotStored = true
		return a
	}
	a = a.ChangedSince(cmp.Or(v.Basis, v.ByDigest.Mismatch))
	a.Partial = nil
	if v.Code == gate.CodeTooFew {
		a.Code = gate.CodeOtherSources
		a = a.ChangedSince(&v.Partial[0])
	}
	a.Uncovered = v.uncoveredRows(ctx, q)
	return a
}

// cannotBeStored reports whether the plan, which has digest d, is kept off the ledger because of a secret.
func (q PullQuestion) cannotBeStored(snap *ledger.Snapshot, d digest.Digest) bool {
	return guards.NotStored(snap, q.prefix(), q.Plan.Document, q.Plan.Shown) || guards.Redacted(snap, q.prefix(), d, q.Plan.Shown.Hash())
}

func (v *pullVerdict) uncoveredRows(ctx context.Context, q PullQuestion) (rows []report.Cover) {
	links := DiffLinks{Client: q.Client}
	for _, name := range slices.Sorted(maps.Keys(v.uncovered)) {
		u := v.uncovered[name]
		rows = append(rows, report.Cover{Member: name, Status: report.Uncovered, Code: v.codeOf(name), Reason: u.Reason, Diff: links.To(ctx, u)})
	}
	return rows
}

func (v *pullVerdict) codeOf(member string) cover.Code {
	all := v.facts.Pull.Members
	return all[slices.IndexFunc(all, func(c cover.Verdict) bool { return c.Member == member })].Code
}
