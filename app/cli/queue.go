package cli

import (
	"cmp"
	"context"
	"fmt"
)

// QueueOptions are those of `chant ci run queue`.
type QueueOptions struct {
	Commit  string `placeholder:"REF" required:"" help:"Commit that the queue tests."`
	Env     string `env:"CHANT_ENV" placeholder:"ENV" help:"Environment. Default: the only one declared, else local."`
	Branch  string `placeholder:"BRANCH" help:"Target branch. Default: the one the environment is declared for."`
	Project string `name:"member" placeholder:"MEMBER" help:"Workspace member; it must be the one the working directory is in."`
	Forge   string `placeholder:"FORGE" help:"Forge to post to: github, gitlab or forgejo. Default: that of the job."`
}

// JobQueue passes the plan status of a merge queue's commit. A queue admits only pull requests whose
// own statuses pass, and a plan of its commit would include the requests ahead.
func JobQueue(ctx context.Context, h *Host, o QueueOptions) error {
	o.Forge = h.process().jobForge(o.Forge)
	if o.Forge == "" {
		return Misuse("the status is set on the forge: add --forge, and set CHANT_FORGE_TOKEN")
	}
	c, err := h.openWith(ctx, o.Forge)
	if err != nil {
		return err
	}
	commit, err := c.resolve(ctx, o.Commit)
	if err != nil {
		return fmt.Errorf("--commit: %w", err)
	}
	where, err := h.target(ctx, c, CommonOptions{Env: o.Env, Branch: o.Branch, Project: o.Project}, "HEAD")
	if err != nil {
		return err
	}
	return h.reconciler(h.out().reconcilerJob(where, "", false)).MergeQueue(ctx, c.client, commit)
}

// passTrain replaces the plan in a GitLab merge train. A train waits for the job and not for the status.
func (h *Host) passTrain(ctx context.Context, o PlanOptions) error {
	err := JobQueue(ctx, h, QueueOptions{Commit: cmp.Or(o.Head, "HEAD"), Env: o.Env, Branch: o.Branch, Project: o.Project, Forge: o.Forge})
	if err != nil {
		h.out().warnf("a merge train is not planned, and its status was not set: %v", err)
	}
	return nil
}
