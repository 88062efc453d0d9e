package recording

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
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
	if files, err := history.LayoutEdits(ctx, r.in.Client.Clone, m.Base, m.Commit); err != nil || len(files) == 0 {
		return err
	}
	revs := planning.NewRevisions(r.Stage, r.in.Client, r.policy.Env, m.Project, plan.Shown)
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

// RepairRule returns the review rule for approving the replacement of a resource. The user who asked for it counts as
// the author.
func RepairRule(ctx context.Context, client *repository.Client, snap *ledger.Snapshot, projectName string, r record.Repair) (_ *gate.ReviewRule, err error) {
	rule := applygates.AuthorsRule([]string{r.By})
	rule.Unreviewed, err = history.In(snap, project.LedgerPrefix(projectName), r.Env).Unreviewed(ctx, client, nil)
	return rule, err
}

// addAdopted records the earlier merges whose code a root begins to use with this commit.
func (r *recording) addAdopted(ctx context.Context, snap *ledger.Snapshot, m *record.Merge, d draftRecord) error {
	uses := planning.OriginOf(d.plan.Shown).Uses
	if len(uses) == 0 {
		return nil
	}
	q := r.question(d)
	below, err := q.base(ctx, snap)
	if err != nil {
		return err
	}
	below.Idle, err = q.records(snap).Idle(nil, nil)
	m.Adopted = below.Adopt(uses)
	return err
}

// addNeeds records the owners and waivers that a commit's plan needs. Later gates exclude the commit's authors only
// from meeting those needs.
func (r *recording) addNeeds(ctx context.Context, snap *ledger.Snapshot, m *record.Merge, d draftRecord) error {
	if d.plan.Document == nil || d.plan.Status == string(report.PlanFailed) {
		return nil
	}
	plan := d.plan.gatePlan()
	hasCodeOwners := func(root string) bool { return len(plan.ChangedInputs(root)) > 0 }
	if !r.policy.ReviewRules && !slices.ContainsFunc(applygates.MembersOf(plan.Doc), hasCodeOwners) {
		return nil
	}
	who := r.question(d).Who
	repository.SetPlanned(who, func() (string, error) { return m.Commit, nil })
	rules, _, err := repository.OwnerRules(ctx, who, snap, m.Project)
	m.OwnedInputs = applygates.OwnedInputs(plan, rules)
	if r.policy.ReviewRules && len(rules) > 0 {
		m.Needs = gate.NeedKeys(plan.Needs(rules))
	}
	return err
}
