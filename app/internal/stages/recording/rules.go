package recording

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// policyAtBase returns the approval settings that the commit was merged under: those of its base, so that a commit
// cannot loosen its own. The apply checks later ones. If the base lacks the environment, it returns tip tightened by
// the base's other settings.
func (r *recording) policyAtBase(ctx context.Context, b repository.Bound, tip guards.Policy) (guards.Policy, error) {
	p := tip
	client := r.in.Client
	if r.rewrite != nil { // after a force push, the base cannot be trusted
		p.Env.DeclaredAt = r.commit.SHA
		return p, nil
	}
	d, err := client.Declaration(ctx, r.base())
	if err != nil && repository.ForUser(err) == nil {
		return p, err
	}
	if err == nil && d.HasEnvs() == b.HasEnvs() {
		p = guards.Beside(p, d)
		for _, env := range d.EnvsOf(r.in.Branch, tip.Env.Name) {
			if env.Name == tip.Env.Name {
				env.Gate = cmp.Or(r.in.Gate, env.Gate)
				env.RequireReview = env.RequireReview || r.in.RequireReview
				env.ByRoot = tip.Env.ByRoot
				p = guards.PolicyOf(d, env)
			}
		}
	}
	p.Env.DeclaredAt = r.base()
	return p, nil
}

// underReview reports whether the review rule holds for any project before the commit.
func (r *recording) underReview(ctx context.Context, b repository.Bound) (bool, error) {
	snap, err := r.in.Client.Snapshot(ctx)
	p := r.policy
	for _, projectName := range repository.ProjectsOf(b) {
		if err == nil {
			p, err = guards.InForce(ctx, r.in.Client, snap, p, projectName)
		}
	}
	return p.ReviewRules, err
}

// questionInForce is question, tightened with the earlier approval settings that still hold.
func (r *recording) questionInForce(ctx context.Context, snap *ledger.Snapshot, d draftRecord) (_ PullQuestion, err error) {
	own := *r
	own.policy, err = guards.InForce(ctx, r.in.Client, snap, r.policy, d.projectName)
	return own.question(d), err
}

// rulesWaivedBy returns the administrators who have waived every change to owner rules, policies and approval settings
// in a pull request's plan.
func (r *recording) rulesWaivedBy(ctx context.Context, v pullVerdict) ([]string, error) {
	waivers := slices.DeleteFunc(slices.Clone(v.facts.Lines), func(l gate.Record) bool { return l.Waives == "" })
	if len(waivers) == 0 {
		return nil, nil
	}
	if v.query.Rule.Signed() {
		commented, err := repository.ReadCommented(ctx, r.in.Client, r.change.Number)
		if err != nil {
			return nil, err
		}
		v.facts.Owners.Confirmed = commented
	}
	return gate.RulesWaivedBy(v.query, v.facts), nil
}

func approvesRules(m record.Merge) bool {
	return m.ApprovedSources[project.RulesMember] != "" || len(m.RulesWaivedBy) > 0
}

// heldRules returns the commits whose approval settings stay in force after a merge, because their owners did not
// approve a change to them. For the branch's tip, it also returns the ledger files that store those settings and its
// own.
func (r *recording) heldRules(ctx context.Context, snap *ledger.Snapshot, m record.Merge) (held []string, stored []ledger.File, _ error) {
	rules, err := repository.ReadRules(ctx, r.in.Client, snap, r.policy.Env, m.Project)
	if err != nil {
		return nil, nil, err
	}
	merged, err := rules.Planned(ctx, m.Commit)
	if err == nil && !approvesRules(m) {
		held, err = r.unapprovedRules(ctx, snap, m, rules, merged)
	}
	if err == nil && m.Commit == r.in.Tip {
		stored, err = rules.Store(ctx, merged, held)
	}
	return held, stored, err
}

func (r *recording) unapprovedRules(ctx context.Context, snap *ledger.Snapshot, m record.Merge, rules repository.Rules, merged project.RuleSet) ([]string, error) {
	if err := planning.ReadInputs(ctx, r.Stage, r.in.Client, r.policy.Env, m.Project, rules.Rulebook, merged); err != nil {
		return nil, err
	}
	_, held := rules.Changes(merged)
	if len(held) == 0 || rules.Rulebook[0].Env != nil {
		return held, nil
	}
	accepted, err := r.acceptsAdded(snap, m, rules.Rulebook[0], merged)
	if accepted {
		_, held = rules.Rulebook[1:].Changes(merged) // keep the settings of an earlier environment of the same name
	}
	return held, err
}

// RulesMoved reports whether a plan was checked against other policies and owner rules than the environment has now.
func RulesMoved(ctx context.Context, snap *ledger.Snapshot, q PullQuestion) (bool, error) {
	rules, err := repository.ReadRules(ctx, q.Client, snap, q.Policy.Env, q.Project)
	return err == nil && rules.Key() != planning.OriginOf(q.Plan.Shown).Rules, err
}

// sameRules reports whether a pull request's plan was checked against the current policies and owner rules. It is false
// after an error, which planning again will report.
func (r *recording) sameRules(ctx context.Context, projectName string, plan StoredPlan) bool {
	snap, err := r.in.Client.Snapshot(ctx)
	if err != nil {
		return false
	}
	moved, err := RulesMoved(ctx, snap, r.question(draftRecord{projectName: projectName, plan: plan}))
	return err == nil && !moved
}
