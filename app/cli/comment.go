package cli

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/reconciling"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// CommentOptions are those of `chant ci run comment`.
type CommentOptions struct {
	PR            int    `name:"pr" env:"PR_NUMBER" placeholder:"N" help:"Pull request to read. Default: all open ones, and those of an unapplied green commit."`
	Green         bool   `help:"Read only the comments about an unapplied green commit, and report whether its apply is due."`
	Env           string `env:"CHANT_ENV" placeholder:"ENV" help:"Environment. Default: the only one declared, else local."`
	Branch        string `placeholder:"BRANCH" help:"Target branch. Default: the one the environment is declared for."`
	Gate          string `placeholder:"GATE" help:"Use this gate instead of the declared one."`
	Project       string `name:"member" placeholder:"MEMBER" help:"Workspace member; it must be the one the working directory is in."`
	Forge         string `placeholder:"FORGE" help:"Forge to read from: github, gitlab or forgejo. Default: that of the job."`
	RequireReview bool   `help:"Count only approvers who reviewed the pull request and did not write it."`
}

// JobComment records and answers comment commands. It sets the job output apply if the apply
// should run again.
func JobComment(ctx context.Context, h *Host, o CommentOptions) error {
	return h.process().withRulesetHint(h.readComments(ctx, o, func(c *checkout, where target, mark record.Mark) error {
		h.out().sayf("due: the apply of %s", project.Short(mark.Commit))
		return h.startApply(ctx, c, where, o.PR, mark)
	}))
}

// readComments records and answers the commands in comments, and then calls start if an apply is due.
func (h *Host) readComments(ctx context.Context, o CommentOptions, start func(*checkout, target, record.Mark) error) error {
	o.Forge = h.process().jobForge(o.Forge)
	if o.Forge == "" {
		return Misuse("comments are read from the forge: add --forge, and set CHANT_FORGE_TOKEN")
	}
	c, err := h.openWith(ctx, o.Forge)
	if err != nil {
		return err
	}
	where, err := h.target(ctx, c, CommonOptions{Env: o.Env, Branch: o.Branch, Project: o.Project}, "HEAD")
	if err != nil {
		return err
	}
	changes, err := c.commented(ctx, o)
	if err != nil {
		return err
	}
	r := h.reconciler(h.out().reconcilerJob(where, o.Gate, o.RequireReview))
	restate := r.CI().WatchHolds(ctx, c.client)
	defer func() {
		if err := restate(); err != nil {
			h.out().warnf("the notes of open pull requests may not show the current holds: %v", err)
		}
	}()
	for _, change := range changes {
		err = errors.Join(err, r.CI().JobPull(ctx, c.client, change))
	}
	if err != nil {
		return err
	}
	mark, apply, err := r.CI().JobGreen(ctx, c.client, o.PR == 0 || changes[0].State == engine.Merged)
	if err != nil || !apply.Due() || o.PR > 0 && changes[0].State != engine.Merged && !apply.Requested && !apply.Repair && !r.Job.Unfroze {
		return err
	}
	return start(c, where, mark)
}

func (h *Host) reconciler(job hosting.Job) *reconciling.Reconciler {
	st := h.newStage()
	st.DefaultEnv = job.Env
	return reconciling.ForJob(st, job)
}

func (term printer) reconcilerJob(where target, gateName string, requireReview bool) hosting.Job {
	return hosting.Job{Branch: where.branch, Env: where.env, Project: where.projectName, Gate: gateName, RequireReview: requireReview, Progress: term.progress}
}

func (c *checkout) commented(ctx context.Context, o CommentOptions) ([]engine.Change, error) {
	switch {
	case o.Green && o.PR != 0:
		return nil, Misuse("--green cannot be combined with --pr or PR_NUMBER")
	case o.Green:
		return nil, nil
	case o.PR == 0:
		return c.client.Forge.OpenChanges(ctx, c.client.Repo)
	}
	change, err := c.client.Forge.Change(ctx, c.client.Repo, o.PR)
	return []engine.Change{change}, err
}
