package recording

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/app/internal/rules/lineage"
	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/source/repository"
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

func (q PullQuestion) records(snap *ledger.Snapshot) history.Records {
	return history.In(snap, q.prefix(), q.Policy.Env.Name)
}

// base returns the unapplied merges below the question's plan.
func (q PullQuestion) base(ctx context.Context, snap *ledger.Snapshot) (rootstate.Span, error) {
	return q.records(snap).Below(ctx, q.Site, planning.OriginOf(q.Plan.Shown), gates.MembersOf(q.Plan.Document), q.Policy.Env.ApplyOnMerge)
}

// below are the merges whose code a plan would run besides its own.
type below struct {
	// rows are the unapplied ones, newest first. unreviewedRows are the unapproved ones among the rest.
	rows           []report.Merge
	unreviewedRows []report.Unreviewed
	// Under the review rule, these need approvers who did not write them.
	unapproved, unreviewed []cover.Included
}

func (q PullQuestion) below(ctx context.Context, snap *ledger.Snapshot) (b below, _ error) {
	base, err := q.base(ctx, snap)
	if err != nil {
		return b, err
	}
	b.unreviewedRows, b.unreviewed, err = q.unreviewed(ctx, snap, base)
	if err != nil || q.Plan.Document == nil {
		return b, err
	}
	b.rows, b.unapproved, err = q.included(ctx, snap, base)
	return b, err
}

// included lists the unapplied merges that changed a member which the question's plan changes, newest
// first. Under the review rule, it also returns those that need an approver who did not write them.
func (q PullQuestion) included(ctx context.Context, snap *ledger.Snapshot, base rootstate.Span) (rows []report.Merge, unapproved []cover.Included, err error) {
	origin := planning.OriginOf(q.Plan.Shown)
	planned := func(in cover.Included) bool {
		return slices.ContainsFunc(q.Plan.Document.Members, func(m changeset.Member) bool {
			return in.Changed(m.Member) && !origin.Nothing[m.Member] && !base.HasApplied(m.Member, in.Commit)
		})
	}
	for i, named := range base.Merges {
		m := base.Records[i]
		readers := q.readersOf(base, named)
		if !slices.ContainsFunc(gates.Unapproved(named, false), planned) && len(readers) == 0 {
			continue
		}
		row := report.Merge{Commit: m.Commit, PR: m.PR}
		if m.Approved != nil {
			v, err := history.CheckMerge(ctx, q.Site, snap, q.prefix(), q.Policy, m)
			if err != nil && !errors.Is(err, history.ErrNoForge) {
				return nil, nil, err
			}
			if !v.Open || !v.LacksWaiverFor(q.Plan.side()) {
				row = RowOf(m, v.Open || err != nil, v.Message)
			}
		}
		if in := gates.WithReaders(gates.Unapproved(named, row.Approved != nil), named, readers); q.Policy.ReviewRules && slices.ContainsFunc(in, planned) {
			in[0].Authors, err = q.authorsBelow(ctx, m)
			if err != nil {
				return nil, nil, err
			}
			unapproved = append(unapproved, in...)
			row.Authors = gates.AuthorsRule(in[0].Authors).Authors
		}
		row.Missing, err = q.unaskedOwners(ctx, snap, base, named, row.Approved != nil)
		if err != nil {
			return nil, nil, err
		}
		rows = append(rows, row)
	}
	return rows, unapproved, nil
}

// readersOf returns the roots in which the question's plan may have a change that a merge causes through an output.
func (q PullQuestion) readersOf(base rootstate.Span, m record.Merge) []string {
	nothing := planning.OriginOf(q.Plan.Shown).Nothing
	return slices.DeleteFunc(slices.Clone(m.Readers), func(root string) bool {
		planned, found := q.Plan.Document.Member(root)
		return !found || planned.ReadsUnknown() || nothing[root] || !lineage.Includes(lineage.Causes(base.Range, root), m)
	})
}

// unaskedOwners returns [report.Merge.Missing] for an included merge, given whether its approval is valid.
func (q PullQuestion) unaskedOwners(ctx context.Context, snap *ledger.Snapshot, base rootstate.Span, m record.Merge, valid bool) (needs []gate.Need, _ error) {
	unapproved := gates.Unapproved(m, valid)
	if q.Who == nil || len(m.OwnedInputs) == 0 || len(unapproved) == 0 {
		return nil, nil
	}
	rules, _, err := repository.OwnerRules(ctx, q.Who, snap, q.Member)
	for _, root := range gates.Running(q.Plan.Document, planning.OriginOf(q.Plan.Shown).Nothing) {
		if unapproved[0].Changed(root) && !base.HasApplied(root, m.Commit) {
			needs = append(needs, gates.UnaskedOwners(q.Plan.gatePlan(), rules, root, m.OwnedInputs[root])...)
		}
	}
	return needs, err
}

// unreviewed is included for the unapproved merges that a member has passed or adopts, and for those without a record.
func (q PullQuestion) unreviewed(ctx context.Context, snap *ledger.Snapshot, base rootstate.Span) (rows []report.Unreviewed, unapproved []cover.Included, _ error) {
	origin := planning.OriginOf(q.Plan.Shown)
	running := gates.Running(q.Plan.Document, origin.Nothing)
	idle, err := q.records(snap).NotRunBelow(ctx, q.Site, base, origin)
	for _, m := range (rootstate.Range{}).Unreviewed(idle, running) {
		rows = append(rows, gates.UnreviewedRow(m, idle))
		if q.Policy.ReviewRules {
			unapproved = append(unapproved, m)
		}
	}
	for _, m := range base.Unrecorded {
		users := slices.DeleteFunc(slices.Clone(running), func(root string) bool { return !slices.Contains(origin.Uses[root], m.Commit) })
		if len(users) > 0 {
			rows = append(rows, report.Unreviewed{Name: rootstate.MergeName(m), Commit: m.Commit, Members: users, Unrecorded: true})
		}
	}
	return rows, unapproved, err
}

// Unreviewed returns [report.Approval.Unreviewed] for a question's plan. It does not need the forge.
func Unreviewed(ctx context.Context, snap *ledger.Snapshot, q PullQuestion) ([]report.Unreviewed, error) {
	base, err := q.base(ctx, snap)
	if err != nil {
		return nil, err
	}
	rows, _, err := q.unreviewed(ctx, snap, base)
	return rows, err
}

// ApprovedPlans loads the plans of those of some merges that have a valid approval.
func ApprovedPlans(snap *ledger.Snapshot, q PullQuestion, rows []report.Merge) (plans []cover.Side, _ error) {
	for _, row := range rows {
		m, err := repository.ReadMerge(snap, q.prefix(), q.Policy.Env.Name, row.Commit)
		if err != nil {
			return nil, err
		}
		if row.Approved == nil || m == nil || m.Approved == nil {
			continue
		}
		plan, err := history.MergeSide(snap, q.prefix(), q.Policy, *m)
		if err != nil {
			return nil, err
		}
		plans = append(plans, plan)
	}
	return plans, nil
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
	if err != nil {
		return rule, err
	}
	b, err := q.below(ctx, snap)
	rule.Unreviewed = b.unreviewed
	unapproved := b.unapproved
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
