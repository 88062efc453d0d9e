package recording

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

func (q PullQuestion) records(snap *ledger.Snapshot) history.Records {
	return history.In(snap, q.prefix(), q.Policy.Env.Name)
}

// base returns the earlier merges that are not applied yet, and whose changes the pull request's plan therefore includes.
func (q PullQuestion) base(ctx context.Context, snap *ledger.Snapshot) (rootstate.Span, error) {
	return q.records(snap).Below(ctx, q.Client, planning.OriginOf(q.Plan.Shown), applygates.MembersOf(q.Plan.Document), q.Policy.Env.ApplyOnMerge)
}

// includedMerges are the earlier merges whose code a pull request's plan would run besides its own.
type includedMerges struct {
	span rootstate.Span
	// rows are the unapplied merges, newest first. unreviewedRows are merges without an approval that left a root's plan
	// empty, or that have no record.
	rows           []report.Merge
	unreviewedRows []report.Unreviewed
	// Under the review rule, these need approvers who did not write them.
	unapproved, unreviewed []cover.Included
}

func (q PullQuestion) below(ctx context.Context, st *stage.Stage, snap *ledger.Snapshot) (b includedMerges, _ error) {
	base, err := q.base(ctx, snap)
	if err != nil {
		return b, err
	}
	atGates, err := q.atGates(ctx, st, snap, base)
	if err != nil {
		return b, err
	}
	base, err = q.asMerged(ctx, st, snap, base)
	if err != nil {
		return b, err
	}
	b.span = base
	b.unreviewedRows, b.unreviewed, err = q.unreviewed(ctx, snap, base, atGates)
	if err != nil || q.Plan.Document == nil {
		return b, err
	}
	b.rows, b.unapproved, err = q.included(ctx, snap, base, atGates)
	return b, err
}

// atGates returns the approvals at the gates of the commits below the question's plan.
func (q PullQuestion) atGates(ctx context.Context, st *stage.Stage, snap *ledger.Snapshot, base rootstate.Span) (rootstate.Quorum, error) {
	scope := applygates.Scope{Span: base, Project: q.Project, Env: q.Policy.Env, ReviewRules: q.Policy.ReviewRules, Path: rootstate.GreenApply}
	votes, err := history.Approvals{Stage: st, Client: q.Client, Policy: q.Policy, Scope: scope}.Quorum(ctx, snap, nil, cover.Side{})
	if errors.Is(err, history.ErrNoForge) || errors.Is(err, repository.ErrNoReviews) { // they cannot be checked here
		return rootstate.Quorum{}, nil
	}
	return votes, err
}

// included lists the unapplied merges that changed a member which the question's plan changes, newest
// first. Under the review rule, it also returns those that need an approver who did not write them.
func (q PullQuestion) included(ctx context.Context, snap *ledger.Snapshot, base rootstate.Span, atGates rootstate.Quorum) (rows []report.Merge, unapproved []cover.Included, err error) {
	for _, m := range base.Records {
		named := base.Merges[base.Position(m.Commit)]
		readers := q.readersOf(base, named)
		if len(q.planned(base, applygates.Unapproved(named, false))) == 0 && len(readers) == 0 {
			continue
		}
		row, err := q.rowOf(ctx, snap, m)
		if err != nil {
			return nil, nil, err
		}
		row.Missing, err = q.unaskedOwners(ctx, snap, base, atGates, named, row.Approved != nil)
		if err != nil {
			return nil, nil, err
		}
		in := q.planned(base, applygates.WithReaders(applygates.Unapproved(named, row.Approved != nil), named, readers))
		if q.Policy.ReviewRules && len(in) > 0 {
			in[0].Authors, err = q.authorsBelow(ctx, m)
			if err != nil {
				return nil, nil, err
			}
		}
		in, votes := base.StillUnapproved(atGates, in)
		in = q.planned(base, in)
		switch {
		case len(in) == 0 && len(votes) > 0 && row.Approved == nil:
			row = report.Merge{Commit: m.Commit, PR: m.PR, Approved: &votes[0].Digest, ApprovedBy: votes.Names()}
		case len(in) > 0 && q.Policy.ReviewRules:
			unapproved = append(unapproved, in...)
			row.Authors = applygates.AuthorsRule(in[0].Authors).Authors
		}
		rows = append(rows, row)
	}
	return rows, unapproved, nil
}

// planned returns those of some merges whose code the question's plan runs, with the members that run it.
func (q PullQuestion) planned(base rootstate.Span, merges []cover.Included) (planned []cover.Included) {
	nothing := planning.OriginOf(q.Plan.Shown).Nothing
	for _, in := range merges {
		in.Members = slices.DeleteFunc(applygates.MembersOf(q.Plan.Document), func(root string) bool {
			return !in.Changed(root) || base.HasApplied(root, in.Commit) || base.Cancels(in.Commit, root)
		})
		if slices.ContainsFunc(in.Members, func(root string) bool { return !nothing[root] }) {
			planned = append(planned, in)
		}
	}
	return planned
}

// rowOf describes a merge by its own approval.
func (q PullQuestion) rowOf(ctx context.Context, snap *ledger.Snapshot, m record.Merge) (report.Merge, error) {
	row := report.Merge{Commit: m.Commit, PR: m.PR}
	if m.Approved == nil {
		return row, nil
	}
	v, err := history.CheckMerge(ctx, q.Client, snap, q.prefix(), q.Policy, m)
	if err != nil && !errors.Is(err, history.ErrNoForge) {
		return row, err
	}
	if !v.Open || !v.LacksWaiverFor(q.Plan.side()) {
		row = RowOf(m, v.Open || err != nil, v.Message)
	}
	return row, nil
}

// readersOf returns the roots in which the question's plan may have a change that a merge causes through an output.
func (q PullQuestion) readersOf(base rootstate.Span, m record.Merge) []string {
	nothing := planning.OriginOf(q.Plan.Shown).Nothing
	return slices.DeleteFunc(lists.Union(slices.Clone(m.Readers), m.Previews), func(root string) bool {
		planned, found := q.Plan.Document.Member(root)
		if !found || planned.ReadsUnknown() || nothing[root] || base.Cancelled(m, root) {
			return true
		}
		causes := lineage.Causes(base.Range, root)
		// Once its upstream has applied, the plan has the real effect, which may differ from the preview.
		if slices.ContainsFunc(m.Changed, func(upstream string) bool { return base.HasApplied(upstream, m.Commit) }) {
			causes = lineage.Join(causes, lineage.Previewing(base.Range, root))
		}
		return !lineage.Includes(causes, m)
	})
}

// unaskedOwners returns the code owners whose approval an included merge lacks, and whom the pull request does not ask.
// valid says whether that merge's own approval is valid.
func (q PullQuestion) unaskedOwners(ctx context.Context, snap *ledger.Snapshot, base rootstate.Span, atGates rootstate.Quorum, m record.Merge, valid bool) (needs []gate.Need, _ error) {
	unapproved, _ := base.StillUnapproved(atGates, applygates.Unapproved(m, valid))
	if q.Who == nil || len(m.OwnedInputs) == 0 || len(unapproved) == 0 {
		return nil, nil
	}
	rules, _, err := repository.OwnerRules(ctx, q.Who, snap, q.Project)
	for _, root := range applygates.Running(q.Plan.Document, planning.OriginOf(q.Plan.Shown).Nothing) {
		if unapproved[0].Changed(root) && !base.HasApplied(root, m.Commit) {
			needs = append(needs, applygates.UnaskedOwners(q.Plan.gatePlan(), rules, root, m.OwnedInputs[root])...)
		}
	}
	return needs, err
}

// unreviewed is like included, for the unapproved merges that left a member's plan empty or whose files it begins to
// use, and for commits without a record.
func (q PullQuestion) unreviewed(ctx context.Context, snap *ledger.Snapshot, base rootstate.Span, atGates rootstate.Quorum) (rows []report.Unreviewed, unapproved []cover.Included, _ error) {
	origin := planning.OriginOf(q.Plan.Shown)
	running := applygates.Running(q.Plan.Document, origin.Nothing)
	idle, err := q.records(snap).NotRunBelow(ctx, q.Client, base, origin)
	base.Idle = idle
	left, _ := base.StillUnapproved(atGates, rootstate.Range{}.Unreviewed(idle, running))
	for _, m := range left {
		rows = append(rows, applygates.UnreviewedRow(m, idle))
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

// Unreviewed returns the merges without a valid approval whose code a pull request's plan would run, for
// [report.Approval.Unreviewed]. It does not need the forge.
func Unreviewed(ctx context.Context, snap *ledger.Snapshot, q PullQuestion) ([]report.Unreviewed, error) {
	base, err := q.base(ctx, snap)
	if err != nil {
		return nil, err
	}
	rows, _, err := q.unreviewed(ctx, snap, base, rootstate.Quorum{})
	return rows, err
}

// ApprovedPlans loads the approved plans of the rows whose own approval is valid.
func ApprovedPlans(snap *ledger.Snapshot, q PullQuestion, rows []report.Merge) (plans []cover.Side, _ error) {
	for _, row := range rows {
		m, err := repository.ReadMerge(snap, q.prefix(), q.Policy.Env.Name, row.Commit)
		if err != nil {
			return nil, err
		}
		if !hasOwnApproval(row, m) {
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

// hasOwnApproval reports whether a row is approved by its pull request, and not at a later gate. m may be nil.
func hasOwnApproval(row report.Merge, m *record.Merge) bool {
	if m == nil || m.Approved == nil {
		return false
	}
	return row.Approved != nil && *m.Approved == *row.Approved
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
func PullRule(ctx context.Context, st *stage.Stage, change engine.Change, base string, q PullQuestion) (*gate.ReviewRule, error) {
	rule, err := q.Client.ReviewRule(ctx, change, base)
	if err != nil {
		return nil, err
	}
	snap, err := q.Client.Snapshot(ctx)
	if err != nil {
		return rule, err
	}
	b, err := q.below(ctx, st, snap)
	rule.Unreviewed = b.unreviewed
	unapproved := b.unapproved
	if err != nil || len(unapproved) == 0 {
		return rule, err
	}
	if q.Policy.Env.ByRoot && q.changesBeside(unapproved) {
		return rule, nil
	}
	barred := unapproved[0].Authors
	wider := *rule
	for _, in := range unapproved {
		barred = lists.Among(barred, in.Authors)
	}
	wider.Authors = slices.Concat(rule.Authors, barred)
	return &wider, nil
}

// changesBeside reports whether the plan changes a member that none of the merges changed.
func (q PullQuestion) changesBeside(merges []cover.Included) bool {
	nothing := planning.OriginOf(q.Plan.Shown).Nothing
	return slices.ContainsFunc(q.Plan.Document.Members, func(m changeset.Member) bool {
		return !nothing[m.Member] && len(m.Holes) == 0 && !slices.ContainsFunc(merges, func(in cover.Included) bool { return in.Changed(m.Member) })
	})
}
