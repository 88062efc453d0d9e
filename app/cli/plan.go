package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
)

// PlanOptions are those of `chant components pr-plan`.
type PlanOptions struct {
	CommonOptions

	Base string `env:"BASE_SHA" placeholder:"REF" required:"" help:"Commit of the target branch to merge the pull request into. In the pull request's CI job, the branch's current tip is used."`
	PR   int    `name:"pr" env:"PR_NUMBER" placeholder:"N" required:"" help:"Number of the pull request."`
	Head string `placeholder:"REF" help:"Head of the pull request. Default: HEAD, or its second parent if the job checked out the forge's merge commit."`

	ApplyOnMerge  bool `help:"Say in the note that a merge applies once it is green."`
	RequireReview bool `help:"Count only approvers who reviewed the pull request and did not write it."`

	served bool // set when chant ci serve runs the stage
}

// PlanPull plans the merge of a pull request into its base branch and writes
// pr-plan.json, change-set.json and pr-note.md. It pushes nothing.
func PlanPull(ctx context.Context, h *Host, o PlanOptions) error {
	if o.PR < 1 {
		return Misuse("--pr %d is not a pull request", o.PR)
	}
	c, pull, err := h.openToPlan(ctx, o)
	if err != nil {
		return err
	}
	baseTip, err := h.baseTip(ctx, c, o.PR, o.Base)
	if err != nil {
		return err
	}
	head, err := h.head(ctx, c, o)
	if err != nil {
		return fmt.Errorf("--head: %w", err)
	}
	where, err := h.target(ctx, c, o.CommonOptions, baseTip)
	if err != nil {
		return err
	}
	st, runs, err := h.stage(ctx, c, o.Run, where.env)
	if err != nil {
		return err
	}
	dir, remove, err := c.runDir()
	if err != nil {
		return err
	}
	defer remove()
	plans, trust, err := planning.PlanPull(ctx, st, planning.PullInput{
		Client: c.client, Head: head, BaseTip: baseTip, BaseBranch: where.branch, Number: o.PR,
		Env: where.env, Project: where.projectName, RootOnly: where.projectName == "", Gate: o.Gate,
		Dir: dir, Progress: h.out().progress,
	})
	if err != nil {
		return err
	}
	if len(plans) == 0 {
		return Misuse("nothing to plan: env %s is not declared for branch %s", where.env, where.branch)
	}
	p := plans[0]
	p.Policy.ReviewRules = p.Policy.ReviewRules || o.RequireReview
	p.Policy.Env.ApplyOnMerge = p.Policy.Env.ApplyOnMerge || o.ApplyOnMerge
	if p.Report.Status == report.Planned {
		approval, err := approving.PullApproval(ctx, st, c.client, p, pull)
		if err != nil {
			h.out().warnf("the approval cannot be read and is shown as pending: %v", err)
		}
		p.Report.SetApproval(approval)
	}
	return h.finishPlan(ctx, c, o, plannedPull{plan: p, trust: trust, target: where, baseTip: baseTip, notIsolated: runs.notIsolated()})
}

// openToPlan opens the checkout and, if possible, the forge. A plan needs no forge, so a failure there is only a warning.
// pull returns the pull request, or why it could not be read.
func (h *Host) openToPlan(ctx context.Context, o PlanOptions) (c *checkout, pull func() (engine.Change, error), err error) {
	without := func(err error) func() (engine.Change, error) {
		return func() (engine.Change, error) { return engine.Change{}, err }
	}
	if c, err = h.open(ctx, o.Forge); err != nil || o.Forge == "" {
		return c, without(repository.ErrNoReviews), err
	}
	forge, repo, err := h.connect(ctx, &c.job)
	if err != nil {
		h.out().warnf("skipping the note and statuses: %v", err)
		return c, without(errors.New("the review rule is on, but the forge could not be reached to read reviews; fix that and run this again")), nil
	}
	c.client.Forge, c.client.Repo = forge, repo
	change, err := forge.Change(ctx, repo, o.PR)
	if err != nil {
		h.out().warnf("pull request #%d cannot be read: %v", o.PR, err)
		return c, without(fmt.Errorf("the review rule is on, but #%d could not be read; fix that and run this again", o.PR)), nil
	}
	return c, func() (engine.Change, error) { return change, nil }, nil
}

// head is the commit planned. A job on a pull request has the forge's merge of
// it checked out, whose second parent is the head.
func (h *Host) head(ctx context.Context, c *checkout, o PlanOptions) (string, error) {
	if o.Head != "" {
		return c.resolve(ctx, o.Head)
	}
	head, err := c.client.Clone.Commit(ctx, "HEAD")
	if err != nil {
		return "", err
	}
	if c.job.merged && c.job.number == o.PR && len(head.Parents) == 2 {
		return head.Parents[1], nil
	}
	return head.SHA, nil
}
