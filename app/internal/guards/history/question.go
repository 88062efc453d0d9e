package history

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Question returns the query and the approvers of a gate. doc is the plan at the gate, or nil if it is not known.
func (a Approvals) Question(ctx context.Context, g applygates.Gate, doc *changeset.Document) (guards.Question, error) {
	if a.Release != nil {
		release, err := AfterRevocations(ctx, *a.Release)
		return release.Question(g.Op, g.Name, g.Digest, ""), err
	}
	q := guards.GateQuery(a.Stage, a.Policy, g.Op, g.Digest)
	q.Gate = g.Name
	q.OnlyEnv = q.OnlyEnv && g.Name == a.Policy.Env.Gate
	q.Rule = a.Policy.Rule(g.Op, g.Name)
	q.Related = a.related(ctx, 0)
	q.Refuse = lists.Union(slices.Clone(q.Refuse), g.Unenforced)
	if a.Scope.KindOf(g.Name).OutlivesCommit() {
		snap, err := a.Client.Snapshot(ctx)
		if err != nil {
			return guards.Question{}, err
		}
		q.Exclude = func(approval gate.Record) string {
			reason, err := a.records(snap).revokedAfter(a.Scope, 0, approval, doc)
			if err != nil {
				return err.Error()
			}
			return reason
		}
	}
	rule, err := a.reviewRule(ctx, g, doc)
	who := a.Client.Approvers(a.Policy.Env, rule)
	if g.Kind == applygates.Component {
		repository.WithoutOwners(who)
	}
	return guards.Question{Client: a.Client, Project: a.Scope.Project, Query: q, Approvers: who}, err
}

// reviewRule is like ReviewRule, but lets a merge's authors approve if that merge already has a valid approval, on its
// pull request or at the gate of an older commit.
func (a Approvals) reviewRule(ctx context.Context, g applygates.Gate, doc *changeset.Document) (_ *gate.ReviewRule, failed error) {
	a.Scope.AtGates, failed = a.atOlderGates(ctx, g)
	a.Scope.Approved = func(m record.Merge) bool {
		valid, err := a.keepsApproval(ctx, g, m)
		failed = cmp.Or(failed, err)
		return valid
	}
	rule, err := ReviewRule(ctx, a.Client, a.Scope, g.Name, doc)
	return rule, cmp.Or(err, failed)
}

// atOlderGates returns the approvals at the gates of older commits, for [applygates.Scope.AtGates]. They matter only if an
// author has approved at g's op, so it reads them only then.
func (a Approvals) atOlderGates(ctx context.Context, g applygates.Gate) (none rootstate.Quorum, _ error) {
	if a.ownOnly || !a.Scope.ReviewRules || len(a.Scope.Merges) < 2 {
		return none, nil
	}
	snap, err := a.Client.Ledger.Offline(ctx)
	if err != nil {
		return none, err
	}
	lines, err := a.records(snap).lines(g.Op)
	var authors []string
	for _, m := range a.Scope.Records {
		authors = append(authors, m.Authors...)
	}
	for _, m := range a.Scope.UnreviewedIn(nil) {
		authors = append(authors, m.Authors...)
	}
	rule := applygates.AuthorsRule(authors)
	if err != nil || !slices.ContainsFunc(lines, func(l gate.Record) bool { return rule.Wrote(l.ResolvedBy) }) {
		return none, err
	}
	scope := a.Scope
	a.Scope = *cmp.Or(a.newest, &scope) // use the full range, because a newer commit may have a revocation
	q, err := a.Quorum(ctx, snap, nil, cover.Side{})
	return olderThan(q, scope), err
}

// keepsApproval reports whether a merge's own approval is still valid. To save requests to the forge, it returns false
// unless one of the merge's authors has approved at the gate's op, because only then does the answer matter.
func (a Approvals) keepsApproval(ctx context.Context, g applygates.Gate, m record.Merge) (bool, error) {
	snap, err := a.Client.Ledger.Offline(ctx)
	if err != nil {
		return false, err
	}
	records := a.records(snap)
	lines, err := records.lines(g.Op)
	authors := applygates.AuthorsRule(m.Authors)
	if err != nil || !slices.ContainsFunc(lines, func(l gate.Record) bool { return authors.Wrote(l.ResolvedBy) }) {
		return false, err
	}
	v, err := CheckMerge(ctx, a.Client, snap, records.prefix, a.Policy, m)
	return v.Open && len(v.Lacks) == 0, err
}

// ReviewRule completes [applygates.Scope.Review] with the reviews on the forge. Without a reviewed pull request
// nobody could have one, so none is required.
func ReviewRule(ctx context.Context, client *repository.Client, scope applygates.Scope, gateName string, doc *changeset.Document) (*gate.ReviewRule, error) {
	scope, err := withAccounts(ctx, client, scope)
	if err != nil {
		return nil, err
	}
	rule, afterReview := scope.Review(gateName, doc)
	if !afterReview {
		return rule, nil
	}
	if client.Forge == nil {
		return nil, repository.ErrNoReviews
	}
	for _, number := range scope.ReviewedPulls(doc) {
		reviewers, err := client.CurrentReviewers(ctx, number)
		if err != nil {
			return nil, err
		}
		rule.NeedReview = true
		rule.Reviewers = append(rule.Reviewers, reviewers...)
	}
	return rule, nil
}
