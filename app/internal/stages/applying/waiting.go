package applying

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// Ask reports whether the approval of a gate's digest is still valid. It compares the
// sources that opened the gate, because set may be a later plan than the approved one.
func Ask(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, a *Apply, g Opened, set *planning.PlanSet) (gate.Verdict, error) {
	q, err := questionAt(ctx, st, site, a, g, set.Document)
	if err != nil {
		return gate.Verdict{}, err
	}
	return gating.Decide(ctx, snap, a.Prefix, q.Query, q.Approvers, gate.Facts{Sources: g.Sources}, *gatePlan(set))
}

// CanResume reports whether a gate that the apply waits at is now open, or an overtaken one has a new
// approval. It must use the same question and plan as the apply, or the server would start applies
// that only wait again.
func CanResume(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, a *Apply) (bool, error) {
	if a.Release == nil && a.Report.Green != nil {
		if n, err := a.countEarlier(snap); err != nil || n != a.EarlierApprovals {
			return err == nil, err
		}
	}
	for at, p := range a.AllWaiting() {
		q, err := questionAt(ctx, st, site, a, at, p.Set.Document)
		if err != nil {
			return false, err
		}
		if v, err := gating.Decide(ctx, snap, a.Prefix, q.Query, q.Approvers, gate.Facts{Plan: gatePlan(p.Set)}); err != nil || v.Open {
			return v.Open, err
		}
	}
	return false, nil
}

// decideOrWait decides a gate for a set, and keeps the ledger's warning.
func (a *Apply) decideOrWait(ctx context.Context, q gating.Question, set *planning.PlanSet, description string) (gating.Outcome, error) {
	q.Plan, q.Description = gatePlan(set), description
	out, err := q.DecideOrWait(ctx)
	if out.Warning != "" {
		a.Warnings = append(a.Warnings, out.Warning)
	}
	return out, err
}

// approvedAt calls Ask and loads the approved plan. Its Doc is nil if the gate is closed or the plan is
// not stored.
func approvedAt(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, a *Apply, g Opened, set *planning.PlanSet) (v gate.Verdict, approved cover.Side, err error) {
	if v, err = Ask(ctx, st, site, snap, a, g, set); err != nil || !v.Open {
		return v, approved, err
	}
	approved, err = gating.SideUnder(a.ruleAt(g), snap, a.Prefix, *v.Basis)
	approved.Attempted = a.attempted()
	return v, approved, err
}

// questionAt returns the query and the approvers for one of the apply's gates.
func questionAt(ctx context.Context, st *stage.Stage, site *repository.Site, a *Apply, g Opened, doc *changeset.Document) (gating.Question, error) {
	if a.Release != nil {
		return a.Release.gates.Question(a.opOf(g), g.Gate, g.Digest, ""), nil
	}
	q := gating.Query(st, a.Policy, a.Op, g.Digest)
	q.Gate, q.OnlyEnv, q.Rule = g.Gate, q.OnlyEnv && g.Gate == a.Policy.Env.Gate, a.ruleAt(g)
	q.Related = a.related(0)
	for _, p := range a.ComponentGates {
		if p.Asked.Gate == g.Gate {
			q.Refuse = lists.Union(slices.Clone(q.Refuse), p.Unenforced)
		}
	}
	if project.IsRootGate(a.Policy.Env.Gate, g.Gate) {
		snap, err := site.Snapshot(ctx)
		if err != nil {
			return gating.Question{}, err
		}
		q.Exclude = func(approval gate.Record) string {
			by, err := approvals{snap: snap, apply: a}.revokedAfter(0, approval, doc)
			if err != nil {
				return err.Error()
			} else if by != "" {
				return "the approval was revoked by " + by
			}
			return ""
		}
	}
	rule, err := RuleAt(ctx, site, a, g.Gate, doc)
	who := site.Approvers(a.Policy.Env, rule)
	if slices.ContainsFunc(a.ComponentGates, func(p *Pass) bool { return p.Asked.Gate == g.Gate }) {
		repository.WithoutOwners(who)
	}
	return gating.Question{Site: site, Member: a.Member, Query: q, Approvers: who}, err
}

// related returns the ops whose owners and waivers count at the gates of the commit at a position.
func (a *Apply) related(position int) (r gate.Related) {
	if a.Correction != nil || a.Report.Green == nil {
		return r
	}
	merges, commits, included := a.Report.Green.Merges, map[string]string{}, RangeOf(a)
	for _, row := range merges {
		op := project.OpGreen(row.Commit, a.Member)
		if r.Ops, commits[op] = append(r.Ops, op), row.Commit; row.PR != nil {
			op = project.OpPull(*row.PR, a.Member)
			r.Ops, commits[op] = append(r.Ops, op), row.Commit
		}
	}
	r.Used = func(op, member string) bool {
		return commits[op] != "" && included.HasApplied(member, commits[op]) && !included.HasApplied(member, merges[position].Commit)
	}
	return r
}

// ruleAt returns the quorum and signature rule of one of the apply's gates.
func (a *Apply) ruleAt(g Opened) project.ApprovalRule {
	if a.Release != nil && a.Release.gates.Binds != nil {
		return a.Release.gates.Question(a.opOf(g), g.Gate, g.Digest, "").Query.Rule
	}
	return a.Policy.Rule(a.opOf(g), g.Gate)
}

// RuleAt returns the review rule of one of the apply's gates. After the main gate, an approver also
// needs an approving review on an approved pull request that planned a member of doc, or on any of them
// if doc is nil. Without such a pull request nobody could have one, so the main gate's rule applies.
func RuleAt(ctx context.Context, site *repository.Site, a *Apply, gateName string, doc *changeset.Document) (*gate.ReviewRule, error) {
	rule, main := a.greenRule(), a.Policy.Env.Gate
	if rule != nil && a.byRoot() {
		if rule = a.rootsRule(doc); gateName == main || project.IsRootGate(main, gateName) { // a round applies as a whole
			rule.Carried = map[string][]string{}
			included := RangeOf(a)
			for _, member := range gating.MembersOf(doc) {
				rule.Carried[member] = included.Carried(member)
			}
		}
	}
	if unreviewed := a.unreviewed(a.running(doc)); a.Policy.ReviewRules && len(unreviewed) > 0 {
		rule = cmp.Or(rule, &gate.ReviewRule{})
		rule.Unreviewed = unreviewed
	}
	if rule == nil || a.Correction != nil || gateName == main || project.IsRootGate(main, gateName) || a.byRoot() && project.RoundOf(main, gateName) > 0 {
		return rule, nil
	}
	if site.Forge == nil {
		return nil, repository.ErrNoReviews
	}
	for _, number := range a.reviewedPulls(doc) {
		reviewers, err := site.CurrentReviewers(ctx, number)
		if err != nil {
			return nil, err
		}
		rule.NeedReview, rule.Reviewers = true, append(rule.Reviewers, reviewers...)
	}
	return rule, nil
}

// running returns the members of a plan that may have changes, or nil for a nil plan.
func (a *Apply) running(doc *changeset.Document) []string {
	var notRun map[string]bool
	if a.Set != nil {
		notRun = a.Set.NotRun()
	}
	return slices.DeleteFunc(gating.MembersOf(doc), func(name string) bool { return notRun[name] && cover.Nothing(doc, name, true) })
}

// reviewedPulls returns the approved pull requests that planned a member of doc, or all if doc is nil.
func (a *Apply) reviewedPulls(doc *changeset.Document) (numbers []int) {
	for _, m := range a.Merges {
		if m.Approved != nil && (doc == nil || slices.ContainsFunc(doc.Members, func(c changeset.Member) bool { return m.Sources[c.Member] != "" })) {
			numbers = append(numbers, *m.PR)
		}
	}
	return numbers
}

// Opens reports whether a decision's approval was given for the sources of a pass.
func (a *Apply) Opens(p *Pass, d gate.Decision) bool {
	if !d.Satisfied {
		return false
	}
	_, reason := gatePlan(p.Set).Check(*d.Record)
	return reason.Code == ""
}

// Waiting returns the first of AllWaiting. ok is false if no approval would resume the apply.
func (a *Apply) Waiting() (at Opened, p *Pass, ok bool) {
	for at, p := range a.AllWaiting() {
		return at, p, true
	}
	return at, nil, false
}

// AllWaiting yields each gate that the apply waits at, with the plans that it binds.
func (a *Apply) AllWaiting() iter.Seq2[Opened, *Pass] {
	return func(yield func(Opened, *Pass) bool) {
		if a.Report.Status == report.Refused && a.Report.Refusal != report.NotGreen && a.Set != nil && !a.Report.Digest.IsZero() {
			yield(Opened{Gate: a.Policy.Env.Gate, Digest: a.Report.Digest}, &a.Pass)
			return
		}
		for _, p := range slices.Concat([]*Pass{a.current()}, a.ComponentGates, a.RootGates) {
			if p.waits() && !yield(*p.Asked, p) {
				return
			}
		}
	}
}
