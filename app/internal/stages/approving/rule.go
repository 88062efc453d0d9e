package approving

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/guards/history"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/recording"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// reviewRule returns the review rule of an approval's gate, or nil if it has none or there is no forge.
// It refuses a gate that no approver could open.
func reviewRule(ctx context.Context, st *stage.Stage, in HandApproval, env project.Env, a gate.Approval) (*gate.ReviewRule, error) {
	number, _, ofPull := project.PullOf(a.Op)
	ofGreen := strings.HasPrefix(a.Op, "green-")
	switch {
	case in.Client.Forge == nil, ofGreen && project.DriftOf(a.Gate) > 0:
		return nil, nil
	case !ofPull && !ofGreen:
		return in.deploymentRule(ctx, a)
	case project.RepairOf(a.Op) > 0:
		return in.repairRule(ctx, a)
	case ofPull:
		return in.pullRule(ctx, st, in.policy(a), number)
	case ofGreen && env.RequireReview:
		return greenRuleOf(ctx, st, in, env, a)
	}
	return nil, nil
}

// repairRule returns the review rule that excludes the user who asked to replace a resource.
func (in HandApproval) repairRule(ctx context.Context, a gate.Approval) (*gate.ReviewRule, error) {
	snap, err := in.Client.Snapshot(ctx)
	if err != nil || !in.policy(a).ReviewRules {
		return nil, err
	}
	r, err := repository.OpenRepairOf(snap, a.Op)
	if r == nil {
		return nil, err
	}
	return recording.RepairRule(ctx, in.Client, snap, in.Project, *r)
}

// pullRule returns the review rule of a pull request, which must be open.
func (in HandApproval) pullRule(ctx context.Context, st *stage.Stage, p guards.Policy, number int) (*gate.ReviewRule, error) {
	client := in.Client
	change, err := client.Forge.Change(ctx, client.Repo, number)
	switch {
	case errors.Is(err, forges.ErrNotFound):
		return nil, repository.Refusef("%s has no pull request #%d; correct the op", client.Repo.FullName(), number)
	case err != nil:
		return nil, err
	case change.State == engine.Merged:
		return nil, repository.Refusef("pull request #%d is merged, so a new approval of it would not count. The apply is decided at %s; run chant gates to see whether it is waiting", number, project.OpGreen(change.MergeCommit, in.Project))
	case change.State != engine.Open:
		return nil, repository.Refusef("pull request #%d is closed; reopen it before you approve its plan", number)
	case !p.ReviewRules:
		return nil, nil
	}
	tip, err := client.TipOf(ctx, change.BaseBranch)
	if err != nil {
		return nil, err
	}
	if err := client.FetchHead(ctx, number, change.Head); err != nil {
		return nil, err
	}
	base, err := client.Clone.MergeBase(ctx, tip, change.Head)
	if err != nil {
		return nil, err
	}
	q := recording.PullQuestion{Client: client, Policy: p, Project: in.Project, Number: number}
	if in.Document != nil && guards.BindsDocument(in.Document, in.Approval.Digest) {
		q.Plan = recording.StoredPlan{Document: in.Document, Shown: in.Shown}
	}
	return recording.PullRule(ctx, st, change, base, q)
}

// greenRuleOf returns the review rule that the apply uses at a gate of a green commit.
func greenRuleOf(ctx context.Context, st *stage.Stage, in HandApproval, env project.Env, a gate.Approval) (*gate.ReviewRule, error) {
	branch := env.Branch
	if branch == "" {
		_, info, err := in.Client.Forge.Repository(ctx, in.Client.Repo)
		if err != nil {
			return nil, err
		}
		branch = info.DefaultBranch
	}
	if err := in.Client.FetchBranch(ctx, branch); err != nil {
		return nil, err
	}
	line, err := repository.MainlineOf(in.Client, nil, env.Name, in.Project).Of(ctx, branch)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(line, func(c git.Commit) bool { return project.OpGreen(c.SHA, in.Project) == a.Op })
	if at < 0 {
		return nil, repository.Refusef("%s names no commit of %s, so its authors cannot be determined; correct the op", a.Op, branch)
	}
	snap, err := in.Client.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	records, err := repository.ReadEnv(snap, project.LedgerPrefix(in.Project), env.Name)
	if err != nil {
		return nil, err
	}
	own := *st
	target := line[at].SHA
	own.DefaultEnv = env.Name
	if repository.Older(line, target, records.Attempted()) { // a newer apply has started, so older commits cannot apply
		target = records.Attempted()
	}
	t, err := applying.GreenTarget(ctx, &own, applying.ApplyInput{Client: in.Client, Branch: branch, Env: env.Name, Project: in.Project, Commit: target})
	if err != nil {
		return nil, err
	}
	if t.Refusal != "" {
		return nil, &repository.Refusal{Message: t.Refusal}
	}
	scope, err := applying.ScopeOf(snap, t)
	if err != nil {
		return nil, err
	}
	newer := func(commit string) bool { return repository.Older(line, line[at].SHA, commit) }
	scope.Span = scope.WithMerges(slices.DeleteFunc(scope.MergeCommits(), newer), scope.Records)
	doc := in.Document
	if doc == nil || !doc.Verify() || !guards.BindsDocument(doc, a.Digest) { // the document is missing or is another plan's
		doc = guards.ApprovedDocument(snap, t.Prefix, gate.Record{Op: a.Op, Gate: a.Gate, Environment: env.Name, PlanDigest: a.Digest})
	}
	return history.ReviewRule(ctx, in.Client, scope, a.Gate, doc)
}
