package history

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// RelianceValid reports whether the approval of another commit's code is still valid.
func RelianceValid(ctx context.Context, st *stage.Stage, client *repository.Client, snap *ledger.Snapshot, prefix string, p guards.Policy, r record.Reliance) (bool, error) {
	m, err := repository.ReadMerge(snap, prefix, p.Env.Name, r.Commit)
	if err != nil || m == nil {
		return false, err
	}
	if m.Approved != nil && r.Op == m.Op && r.Approver == "" {
		v, err := CheckMerge(ctx, client, snap, prefix, p, *m)
		return v.Open, err
	}
	var rule *gate.ReviewRule
	if p.ReviewRules {
		authors, err := repository.ResolveAuthors(ctx, client, *m)
		if err != nil {
			return false, err
		}
		rule = applygates.AuthorsRule(authors)
	}
	q := guards.GateQuery(st, p, r.Op, r.Digest)
	q.Gate = r.Gate
	q.Rule = p.Rule(r.Op, r.Gate)
	v, err := guards.DecideGate(ctx, snap, prefix, q, client.Approvers(p.Env, rule), gate.Facts{})
	if r.Approver != "" {
		return len(v.ByDigest.Unenforced) == 0 && slices.Contains(gate.Names(slices.Concat(v.Counted, v.Partial)), r.Approver), err
	}
	return v.Open, err
}

// CheckMerge decides whether the approval in a merge record is still valid, except for the members in Lacks.
func CheckMerge(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, prefix string, p guards.Policy, m record.Merge) (gate.Verdict, error) {
	rule, err := guards.CurrentRule(ctx, client, p, m)
	if err != nil {
		return gate.Verdict{}, err
	}
	q, facts := MergeQuery(p, m)
	v, err := guards.DecideGate(ctx, snap, prefix, q, client.Approvers(p.Env, rule), facts)
	if err != nil || !v.Open || !q.Rule.Signed() {
		return v, err
	}
	v.Open = v.Basis.Sources == facts.Sources
	if v.Open {
		v.Open, err = confirmMerge(ctx, client, m)
	}
	if !v.Open {
		v.Reason = gate.Reason{Code: gate.CodeOtherSources, Message: "the merge record does not match the signed approval"}
	}
	return v, err
}

// MergeQuery returns the query and the facts with which to check a merge's approval again.
func MergeQuery(p guards.Policy, m record.Merge) (gate.Query, gate.Facts) {
	q := gate.Query{Op: m.Op, Gate: m.Gate, Env: p.Env.Name, Digest: *m.Approved, OnlyEnv: p.OnlyEnv, Refuse: p.Refuse, Rule: mergeRule(p, m)}
	return q, gate.Facts{Owners: gate.Owners{ByMember: true}, MergedAt: m.Timestamp, Sources: cmp.Or(m.Evidence, cover.SourcesHash(m.Sources))}
}

// mergeRule returns the quorum and signature requirements for a merge. It ignores the record's op, because a forged one
// could name a gate without any.
func mergeRule(p guards.Policy, m record.Merge) project.ApprovalRule {
	return p.Rule(project.OpPull(*m.PR, ""), m.Gate)
}

// MergeSide loads the approved plan of a merge. If signatures are required, it uses nothing from the unsigned merge
// record that could widen the approval.
func MergeSide(snap *ledger.Snapshot, prefix string, p guards.Policy, m record.Merge) (cover.Side, error) {
	side, err := guards.ApprovedSide(snap, prefix, *m.Approved, m.Evidence)
	evidenceLost := m.Evidence != "" && side.Evidence == nil
	if err != nil || side.Doc == nil || evidenceLost {
		return cover.Side{}, err
	}
	covered := *side.Doc
	covered.Members = slices.DeleteFunc(slices.Clone(covered.Members), func(member changeset.Member) bool {
		_, uncovered := m.Uncovered[member.Member]
		return uncovered
	})
	side.Doc = &covered
	side.Code = nil
	if m.Evidence == "" {
		side.Sources = m.Sources
	}
	if mergeRule(p, m).Signed() {
		return side, nil
	}
	side.Code = m.Code
	return side.WithSources(m.ApprovedSources).WithDownloads(func(member string, own []terraform.Download) []terraform.Download {
		return slices.Concat(own, m.Downloads[member])
	}), nil
}
