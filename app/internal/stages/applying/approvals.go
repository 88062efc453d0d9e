package applying

import (
	"context"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// approvals reads the approved plans of an apply's range: those of its merges, and those at the gates
// of its earlier green commits.
type approvals struct {
	*stage.Stage

	site  *repository.Site
	snap  *ledger.Snapshot
	apply *Apply
	// only limits the plans to some keys, and leaves out their documents. It is nil for all.
	only func(key string) bool
}

// keyOf identifies an approved plan in Pass.Covering.
func keyOf(m *cover.Merge) string {
	if m.AtGate {
		return m.Op + " " + m.Gate + " " + m.Digest.String()
	}
	return m.Commit
}

// approvedPlans returns the input of the coverage test, newest first.
func approvedPlans(ctx context.Context, st *stage.Stage, site *repository.Site, snap *ledger.Snapshot, a *Apply) ([]cover.Merge, error) {
	r := approvals{Stage: st, site: site, snap: snap, apply: a}
	plans, err := r.read(ctx)
	if err != nil {
		return nil, err
	}
	return plans, r.requireFileOwners(ctx, plans)
}

func (r approvals) read(ctx context.Context) (plans []cover.Merge, err error) {
	var unapproved []cover.Included
	if r.apply.Policy.ReviewRules {
		unapproved = r.apply.unreviewed(nil)
	}
	for i, named := range slices.Backward(RangeOf(r.apply).Merges) {
		if m := r.apply.mergeAt(named.Commit); m != nil {
			valid := m.Approved != nil
			if valid && (r.only == nil || r.only(m.Commit)) {
				plan, err := r.ofMerge(ctx, *m)
				if err != nil {
					return nil, err
				}
				plan.Includes, valid = slices.Clip(unapproved), !plan.Revoked || plan.LostReliance != ""
				plans = append(plans, plan)
			}
			if r.apply.Policy.ReviewRules {
				unapproved = append(unapproved, recording.Unapproved(named, valid)...)
			}
		}
		atGates, err := r.atGates(ctx, i)
		if err != nil {
			return nil, err
		}
		plans = append(plans, atGates...)
	}
	slices.Reverse(plans)
	return plans, nil
}

func (r approvals) ofMerge(ctx context.Context, m record.Merge) (cover.Merge, error) {
	a := r.apply
	v, err := recording.CheckMerge(ctx, r.site, r.snap, a.Prefix, a.Policy, m)
	if err != nil {
		return cover.Merge{}, err
	}
	plan := cover.Merge{PR: *m.PR, Commit: m.Commit, Op: m.Op, Gate: m.Gate, Digest: *m.Approved}
	if r.only == nil {
		if plan.Side, err = recording.MergeSide(r.snap, a.Prefix, a.Policy, m); err != nil {
			return plan, err
		}
	}
	r.complete(&plan, v)
	if v.Open {
		plan.LostReliance, err = invalidDependency(ctx, r.Stage, r.site, r.snap, a, m)
		plan.Revoked = plan.LostReliance != ""
	}
	return plan, err
}

// complete adds a gate's verdict to an approved plan.
func (r approvals) complete(plan *cover.Merge, v gate.Verdict) {
	a := r.apply
	plan.Revoked, plan.Invalid, plan.Lacks = !v.Open, v.Message, v.Lacks
	plan.Approvers, plan.Reviewers, plan.Quorum = gate.Names(v.Counted), v.Reviewers, a.Policy.Rule(plan.Op, plan.Gate).MinApprovals
	if !v.Open {
		return
	}
	plan.Owners = map[string][]string{}
	for _, e := range v.Endorsed {
		if e.Waives == "" {
			plan.Owners[e.Need.Member] = lists.Union(plan.Owners[e.Need.Member], []string{e.ResolvedBy})
		}
	}
	if plan.Base, plan.Timestamp = v.Basis.Base, v.Basis.Timestamp; plan.AtGate {
		plan.Base = plan.Commit
	}
	plan.Applied = recording.AppliedUnder(r.snap, a.Prefix, a.Policy, *v.Basis, plan.Base, plan.Commit)
	if i := slices.Index(a.Range, plan.Base); i >= 0 {
		plan.OnTopOf = a.Range[i:]
	}
}

// earlierLines returns the approvals of the commit at a position that count as approved plans: those at
// its main gate, its rounds and its roots, and those at the apply's own waves. In an apply as a whole, the
// commit's own gates are decided by their digests instead, except for hotfixes.
func (a *Apply) earlierLines(snap *ledger.Snapshot, position int) ([]gate.Record, error) {
	env := a.Policy.Env
	lines, err := gating.GateLines(snap, a.Prefix, project.OpGreen(a.Report.Green.Merges[position].Commit, a.Member))
	return slices.DeleteFunc(lines, func(l gate.Record) bool {
		ofWave := position == 0 && a.gated() && strings.HasPrefix(l.Gate, env.WaveGate+"-wave-")
		counts := l.Gate == env.Gate || project.RoundOf(env.Gate, l.Gate) > 0 || project.IsRootGate(env.Gate, l.Gate) || ofWave
		if position == 0 && !a.byRoot() {
			counts = project.IsHotfixGate(l.Gate)
		}
		return !l.IsResolution() || l.PlanDigest.IsZero() || l.Environment != env.Name || !counts
	}), err
}

// countEarlier counts the approvals at the gates of earlier green commits, to notice a new one.
func (a *Apply) countEarlier(snap *ledger.Snapshot) (n int, err error) {
	for i := range a.Report.Green.Merges {
		lines, err := a.earlierLines(snap, i)
		if err != nil {
			return 0, err
		}
		n += len(lines)
	}
	return n, nil
}

// atGates returns the plans approved at the gates of an earlier commit, oldest first.
func (r approvals) atGates(ctx context.Context, position int) (plans []cover.Merge, err error) {
	a := r.apply
	lines, err := a.earlierLines(r.snap, position)
	if err != nil {
		return nil, err
	}
	for _, l := range lines {
		plan := cover.Merge{AtGate: true, Commit: a.Report.Green.Merges[position].Commit, Op: l.Op, Gate: l.Gate, Digest: l.PlanDigest}
		if key := keyOf(&plan); r.only != nil && !r.only(key) || slices.ContainsFunc(plans, func(p cover.Merge) bool { return keyOf(&p) == key }) {
			continue
		}
		v, err := r.checkGate(ctx, position, l)
		if err == nil && v.Open && r.only == nil {
			plan.Side, err = gating.SideUnder(a.Policy.Rule(l.Op, l.Gate), r.snap, a.Prefix, *v.Basis)
		}
		if err != nil {
			return nil, err
		}
		r.complete(&plan, v)
		plans = append(plans, plan)
	}
	return plans, nil
}

// checkGate decides an earlier commit's gate as the apply of that commit would.
func (r approvals) checkGate(ctx context.Context, position int, approval gate.Record) (gate.Verdict, error) {
	then, green := *r.apply, *r.apply.Report.Green
	green.Merges = green.Merges[position:]
	then.Op, then.Report.Green, then.ComponentGates = approval.Op, &green, nil
	then.Merges = slices.DeleteFunc(slices.Clone(then.Merges), func(m record.Merge) bool { return then.position(m.Commit) < 0 })
	at := Opened{Gate: approval.Gate, Digest: approval.PlanDigest}
	doc := gating.ApprovedDocument(r.snap, then.Prefix, approval)
	var known []gate.Plan
	for _, p := range then.RootGates {
		if doc == nil && digest.Same(p.Asked.Digest, approval.PlanDigest) { // the ledger stores no plan that shows a secret
			doc, known = p.Set.Document, []gate.Plan{*gatePlan(p.Set)}
		}
	}
	q, err := questionAt(ctx, r.Stage, r.site, &then, at, doc)
	if err != nil {
		return gate.Verdict{}, err
	}
	q.Query.Related = r.apply.related(position)
	v, err := gating.Decide(ctx, r.snap, then.Prefix, q.Query, q.Approvers, gate.Facts{Owners: gate.Owners{ByMember: true}}, known...)
	if err != nil || !v.Open {
		return v, err
	}
	by, err := r.revokedAfter(position, *v.Basis, doc)
	if by != "" {
		v = gate.Verdict{Reason: gate.Reason{Code: gate.CodeRevoked, Message: "the approval was revoked by " + by}}
	}
	return v, err
}

// revokedAfter names someone who has since revoked a pull request in an approved plan, or a newer
// commit. People revoke there, because they no longer see the overtaken gate. The gate of a root also
// ends with a revocation at its commit's main gate.
func (r approvals) revokedAfter(position int, approval gate.Record, doc *changeset.Document) (string, error) {
	a, included := r.apply, RangeOf(r.apply)
	for i, row := range a.Report.Green.Merges {
		var ops []string
		if i < position || i == position && project.IsRootGate(a.Policy.Env.Gate, approval.Gate) {
			ops = append(ops, project.OpGreen(row.Commit, a.Member))
		}
		m := a.mergeAt(row.Commit)
		leftOut := a.byRoot() && m != nil && doc != nil && !included.Carries(*m, gating.MembersOf(doc)...)
		if i >= position && row.PR != nil && !leftOut {
			ops = append(ops, project.OpPull(*row.PR, a.Member))
		}
		for _, op := range ops {
			lines, err := gating.GateLines(r.snap, a.Prefix, op)
			if err != nil {
				return "", err
			}
			for _, l := range lines {
				otherRoot := l.Op == approval.Op && l.Gate != approval.Gate && project.IsRootGate(a.Policy.Env.Gate, l.Gate)
				if l.RevokedBy != "" && !otherRoot && (l.Environment == "" || l.Environment == approval.Environment) && l.Timestamp > approval.Timestamp {
					return l.RevokedBy, nil
				}
			}
		}
	}
	return "", nil
}
