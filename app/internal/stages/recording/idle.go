package recording

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/gating"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/rules/gates"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges"
)

// unapprovedMembers returns the members that a commit changed, and that its record does not approve.
func unapprovedMembers(m record.Merge) []string {
	return slices.DeleteFunc(slices.Clone(m.Changed), func(member string) bool { return m.ApprovedSources[member] != "" || member == project.RulesMember })
}

// addSameCode finds the members in which a commit changed only comments and spacing.
func (r *recording) addSameCode(ctx context.Context, m *record.Merge, plan StoredPlan) error {
	members := unapprovedMembers(*m)
	if len(members) == 0 {
		return nil
	}
	if files, err := history.LayoutEdits(ctx, r.in.Site.Clone, m.Base, m.Commit); err != nil || len(files) == 0 {
		return err
	}
	revs := planning.NewRevisions(r.Stage, r.in.Site, r.policy.Env, m.Member, plan.Shown)
	before, beforeErr := revs.At(ctx, m.Base)
	after, afterErr := revs.At(ctx, m.Commit)
	if err := errors.Join(beforeErr, afterErr); err != nil {
		return err
	}
	m.SameCode = map[string]record.SameCode{}
	for _, name := range members {
		files, err := revs.Changed(ctx, after, name, m.Base, m.Commit)
		if err != nil {
			return err
		}
		if len(files) == 0 && before.Sources[name] != "" && after.Sources[name] == plan.Shown.Sources[name] {
			m.SameCode[name] = record.SameCode{Before: before.Sources[name], After: after.Sources[name]}
		}
	}
	return nil
}

// addReviewed finds the members with nothing to apply for which the approving reviews of the merged head would
// open the gate, if they were approvals.
func (r *recording) addReviewed(ctx context.Context, snap *ledger.Snapshot, m *record.Merge, d draftRecord) error {
	idle := slices.DeleteFunc(unapprovedMembers(*m), func(name string) bool {
		return !planning.OriginOf(d.plan.Shown).Nothing[name] || m.SameCode[name].After != ""
	})
	if len(idle) == 0 || !r.merged {
		return nil
	}
	reviewers, err := r.headReviewers(ctx)
	if err != nil || len(reviewers) == 0 {
		return err
	}
	q, err := r.questionInForce(ctx, snap, d)
	if err != nil {
		return err
	}
	query, facts := gating.Query(r.Stage, q.Policy, m.Op, m.Digest), gate.Facts{Owners: gate.Owners{ByMember: true}}
	for _, who := range reviewers {
		act := gate.Act{Op: query.Op, Gate: query.Gate, Env: query.Env, By: who}
		line, err := gate.NewResolution(gate.Approval{Act: act, Digest: m.Digest, Sources: d.plan.Shown.Hash()}, nil, r.Now())
		if err != nil {
			return err
		}
		facts.Lines = append(facts.Lines, line)
	}
	facts, err = gating.ReadPeople(ctx, snap, q.prefix(), query, q.Who, facts, d.plan.gatePlan())
	if v := gate.Decide(query, facts); err == nil && v.Open {
		m.Reviewed = slices.DeleteFunc(idle, func(name string) bool { return v.Lacks[name] != "" })
	}
	return err
}

// headReviewers returns the people whose last review approves the merged head.
func (r *recording) headReviewers(ctx context.Context) ([]string, error) {
	site := r.in.Site
	reviews, err := site.Forge.Reviews(ctx, site.Repo, r.change.Number)
	if err != nil && !errors.Is(err, forges.ErrNotSupported) {
		return nil, err
	}
	var plain []gate.Review
	for _, review := range reviews {
		principal := site.Repo.Instance.Principal(review.Author.Login)
		plain = append(plain, gate.Review{Principal: principal, State: string(review.State), Dismissed: review.Commit != r.change.Head || review.Author.Bot})
	}
	return gate.StandingReviewers(plain), nil
}

// RepairRule returns the review rule for a new approval of a replacement, whose requester counts as its author.
func RepairRule(snap *ledger.Snapshot, member string, r record.Repair) (_ *gate.ReviewRule, err error) {
	rule := gates.AuthorsRule([]string{r.By})
	rule.Unreviewed, err = history.In(snap, project.LedgerPrefix(member), r.Env).Unreviewed(nil)
	return rule, err
}
