package cli

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/reconciling"
	"github.com/chant-bot/chant/app/internal/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

// CommentOptions are those of `chant ci run comment`.
type CommentOptions struct {
	PR            int    `name:"pr" env:"PR_NUMBER" placeholder:"N" help:"Pull request to read. Default: all open ones, and those of an unapplied green commit."`
	Green         bool   `help:"Read only the comments about an unapplied green commit, and report whether its apply is due."`
	Env           string `env:"CHANT_ENV" placeholder:"ENV" help:"Environment. Default: the only one declared, else local."`
	Branch        string `placeholder:"BRANCH" help:"Target branch. Default: the one the environment is declared for."`
	Gate          string `placeholder:"GATE" help:"Use this gate instead of the declared one."`
	Member        string `placeholder:"MEMBER" help:"Workspace member; it must be the one the working directory is in."`
	Forge         string `placeholder:"FORGE" help:"Forge to read from: github, gitlab or forgejo. Default: that of the job."`
	RequireReview bool   `help:"Count only approvers who reviewed the pull request and did not write it."`

	onDue func() // replaces the job output
}

// JobComment records and answers comment commands. It sets the job output apply if the apply
// should run again.
func JobComment(ctx context.Context, h *Host, o CommentOptions) error {
	if o.Forge = h.jobForge(o.Forge); o.Forge == "" {
		return Misuse("comments are read from the forge: add --forge, and set CHANT_FORGE_TOKEN")
	}
	c, err := h.openWith(ctx, o.Forge)
	if err != nil {
		return err
	}
	where, err := h.target(ctx, c, CommonOptions{Env: o.Env, Branch: o.Branch, Member: o.Member}, "HEAD")
	if err != nil {
		return err
	}
	changes, err := c.commented(ctx, o)
	if err != nil {
		return err
	}
	job, asked := h.reconcilerJob(where, o.Gate, o.RequireReview), false
	if h.env("GITHUB_OUTPUT") != "" {
		job.Apply = func() { asked = true }
	}
	r := reconciling.ForJob(&stage.Stage{Version: h.Version, DefaultEnv: where.env, Now: h.Now}, job)
	for _, change := range changes {
		err = errors.Join(err, r.JobPull(ctx, c.site, change))
	}
	if err != nil || o.PR > 0 && changes[0].State != engine.Merged && !asked {
		return err
	}
	mark, apply, err := r.JobGreen(ctx, c.site)
	if apply.Requested = asked; err != nil || !apply.Due() {
		return err
	}
	h.sayf("due: the apply of %s", project.Short(mark.Commit))
	return h.requestApply(ctx, c, where, o, mark, asked)
}

func (h *Host) reconcilerJob(where target, gateName string, requireReview bool) reconciling.Job {
	return reconciling.Job{Branch: where.branch, Env: where.env, Member: where.member, Gate: gateName, RequireReview: requireReview, Progress: h.progress}
}

func (c *checkout) commented(ctx context.Context, o CommentOptions) ([]engine.Change, error) {
	switch {
	case o.Green && o.PR != 0:
		return nil, Misuse("--green cannot be combined with --pr or PR_NUMBER")
	case o.Green:
		return nil, nil
	case o.PR == 0:
		return c.site.Forge.OpenChanges(ctx, c.site.Repo)
	}
	change, err := c.site.Forge.Change(ctx, c.site.Repo, o.PR)
	return []engine.Change{change}, err
}
