package recording

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// base returns the unapplied merges below the question's plan.
func (q PullQuestion) base(ctx context.Context, snap *ledger.Snapshot) (rootstate.Span, error) {
	records := history.In(snap, q.prefix(), q.Policy.Env.Name)
	return records.Below(ctx, q.Site, planning.OriginOf(q.Plan.Shown), gates.MembersOf(q.Plan.Document), q.Policy.Env.ApplyOnMerge)
}

// included lists the unapplied merges that changed a member which the question's plan changes, newest
// first. Under the review rule, it also returns those that need an approver who did not write them.
func (q PullQuestion) included(ctx context.Context, snap *ledger.Snapshot) (rows []report.Merge, unapproved []cover.Included, err error) {
	base, err := q.base(ctx, snap)
	if err != nil {
		return nil, nil, err
	}
	origin := planning.OriginOf(q.Plan.Shown)
	planned := func(in cover.Included) bool {
		return slices.ContainsFunc(q.Plan.Document.Members, func(m changeset.Member) bool {
			return in.Changed(m.Member) && !origin.Nothing[m.Member] && !base.HasApplied(m.Member, in.Commit)
		})
	}
	for i, named := range base.Merges {
		m := base.Records[i]
		if !slices.ContainsFunc(gates.Unapproved(named, false), planned) {
			continue
		}
		row := report.Merge{Commit: m.Commit, PR: m.PR}
		if m.Approved != nil {
			v, err := history.CheckMerge(ctx, q.Site, snap, q.prefix(), q.Policy, m)
			if err != nil && !errors.Is(err, history.ErrNoForge) {
				return nil, nil, err
			}
			row = RowOf(m, v.Open || err != nil, v.Message)
		}
		if in := gates.Unapproved(named, row.Approved != nil); q.Policy.ReviewRules && slices.ContainsFunc(in, planned) {
			unapproved, row.Authors = append(unapproved, in...), in[0].Authors
		}
		rows = append(rows, row)
	}
	return rows, unapproved, nil
}

// unreviewed returns, under the review rule, the deployed merges whose code the question's plan would run first.
func (q PullQuestion) unreviewed(snap *ledger.Snapshot) ([]cover.Included, error) {
	if !q.Policy.ReviewRules {
		return nil, nil
	}
	members := gates.MembersOf(q.Plan.Document)
	members = slices.DeleteFunc(members, func(name string) bool { return planning.OriginOf(q.Plan.Shown).Nothing[name] })
	return history.In(snap, q.prefix(), q.Policy.Env.Name).Unreviewed(members)
}

// RowOf describes an approved merge, given whether its approval is valid and why not.
func RowOf(m record.Merge, valid bool, why string) report.Merge {
	if !valid {
		return report.Merge{Commit: m.Commit, PR: m.PR, Invalid: why}
	}
	return report.Merge{Commit: m.Commit, PR: m.PR, Approved: m.Approved, ApprovedBy: m.Approval.ApprovedBy}
}

// PullRule returns the review rule for a new approval of a pull request's plan. It counts as authors
// those who wrote every unapproved merge that the plan includes, because their approval cannot help.
func PullRule(ctx context.Context, change engine.Change, base string, q PullQuestion) (*gate.ReviewRule, error) {
	rule, err := q.Site.ReviewRule(ctx, change, base)
	if err != nil {
		return nil, err
	}
	snap, err := q.Site.Snapshot(ctx)
	if err == nil {
		rule.Unreviewed, err = q.unreviewed(snap)
	}
	if err != nil || q.Plan.Document == nil {
		return rule, err
	}
	_, unapproved, err := q.included(ctx, snap)
	if err != nil || len(unapproved) == 0 || q.Policy.Env.ByRoot && q.changesBeside(unapproved) {
		return rule, err
	}
	barred, wider := unapproved[0].Authors, *rule
	for _, in := range unapproved {
		barred = lists.Among(barred, in.Authors)
	}
	wider.Authors = slices.Concat(rule.Authors, barred)
	return &wider, nil
}

// changesBeside reports whether the question's plan changes a member that none of some merges changed.
func (q PullQuestion) changesBeside(merges []cover.Included) bool {
	nothing := planning.OriginOf(q.Plan.Shown).Nothing
	return slices.ContainsFunc(q.Plan.Document.Members, func(m changeset.Member) bool {
		return !nothing[m.Member] && len(m.Holes) == 0 && !slices.ContainsFunc(merges, func(in cover.Included) bool { return in.Changed(m.Member) })
	})
}
