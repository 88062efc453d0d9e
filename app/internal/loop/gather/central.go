package gather

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// CentralKey returns a value that changes with the central rules, and with each edit of the ledger that keeps the server
// from enforcing them. It is "" without central rules. snap is nil for a branch without a declaration.
func CentralKey(ctx context.Context, client *repository.Client, snap *ledger.Snapshot) (string, error) {
	key := repository.Central(client).Key()
	if snap == nil {
		return key, nil
	}
	scan, err := repository.ScanLedger(ctx, client, snap)
	for _, edit := range scan.Edits {
		key += " " + edit.Commit
	}
	return key, err
}

// ApprovalUnder returns the approval of an open pull request's plan under the central rules that a client has.
// policy is the declared one.
func (r Reader) ApprovalUnder(ctx context.Context, client *repository.Client, change engine.Change, policy guards.Policy, plan hosting.Plan) (report.Approval, error) {
	snap, err := client.Snapshot(ctx)
	if err == nil {
		policy, err = guards.InForce(ctx, client, snap, policy, plan.Project)
	}
	if err != nil {
		return report.Approval{}, err
	}
	who := client.Approvers(policy.Env, nil)
	if policy.ReviewRules { // read the authors again: the cached ones are mapped by other rules
		authors, err := client.Authors(ctx, change, plan.Report.Base)
		if err != nil {
			return report.Approval{}, err
		}
		_, who = client.ApproversOf(policy.Env, change.Number, authors)
	}
	return recording.ApprovalOfPull(ctx, r.Stage, snap, hosting.QuestionOf(plan, client, change, policy, who))
}

// addCentralWarnings warns if an edit of the ledger stops applies, and of each warn-only central rule that the plan does not
// meet.
func (r Reader) addCentralWarnings(ctx context.Context, client *repository.Client, change engine.Change, policy guards.Policy, plan hosting.Plan, in *note.Input) error {
	rules := repository.Central(client)
	if len(rules.In(plan.Env)) == 0 || plan.Report.Status != report.Planned || plan.NothingDue {
		return nil
	}
	snap, err := client.Snapshot(ctx)
	if err != nil {
		return err
	}
	stop, err := repository.Unenforceable(ctx, client, snap, policy.Env)
	if err != nil {
		return err
	}
	if stop.Reason != "" {
		in.Warnings = append(in.Warnings, "nothing applies in "+plan.Env+" for now: "+stop.Description+".")
	}
	for _, rule := range rules.In(plan.Env).OnTrial() {
		rule.Policy = "" // the plan already shows the policy's findings
		required := central.Requires(client.Repo.Instance, rule.CentralRule)
		if required == "" {
			continue
		}
		approval, err := r.ApprovalUnder(ctx, repository.UnderRules(client, rules.Enforcing(rule.Name)), change, policy, plan)
		if err != nil {
			return err
		}
		if approval.Status != report.Approved || len(approval.Missing) > 0 {
			in.Warnings = append(in.Warnings, "the server's rule "+rule.Name+" is not enforced yet, and this plan does not meet it. It requires "+required+". Ask "+rule.Contact+".")
		}
	}
	return nil
}

// refusedInCI returns a failed view for an environment that runs in CI although a central rule covers it. A pull request
// that moves the environment to the server is not refused.
func refusedInCI(ctx context.Context, client *repository.Client, change engine.Change, at place) (_ pullview.View, refused bool) {
	rules := repository.Enforced(client, at.Env.Name)
	if len(rules) == 0 || movesToServer(ctx, client, change, at.Env.Name) {
		return pullview.View{}, false
	}
	return pullview.ProgressView(at, project.StagePlan, note.Failure, mergestatus.WaitForCI(at.Env.Name, rules[0]).Description).WithApply(pullview.BeforeMerge), true
}

// movesToServer reports whether a pull request's head lets the server run an environment. It is false if the head cannot be
// read.
func movesToServer(ctx context.Context, client *repository.Client, change engine.Change, env string) bool {
	if client.FetchHead(ctx, change.Number, change.Head) != nil {
		return false
	}
	head, err := client.Declaration(ctx, change.Head)
	return err == nil && slices.ContainsFunc(head.Envs(env), func(e project.Env) bool { return e.Name == env && !e.InCI() })
}

// readUnconfirmed adds a warning if the only evidence of a merge's apply is from after someone else edited the ledger.
func (m *merge) readUnconfirmed(ctx context.Context) error {
	rules := repository.Enforced(m.client, m.at.Env.Name)
	if len(rules) == 0 || m.facts.Applied == nil {
		return nil
	}
	scan, err := repository.ScanLedger(ctx, m.client, m.snap)
	edit, found := scan.EditOf(m.at.Env.Name)
	if err != nil || !found {
		return err
	}
	trusted, err := m.client.Ledger.Before(ctx, edit.Commit)
	if err != nil {
		return err
	}
	applied, err := m.client.AppliedWith(ctx, trusted, m.change.BaseBranch, m.at.Project, m.at.Env.Name, m.change.MergeCommit)
	if applied == nil {
		m.facts.Unconfirmed = mergestatus.WaitForUnconfirmedApply(edit, rules[0])
	}
	return err
}
