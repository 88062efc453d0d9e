package cli

import (
	"cmp"
	"context"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/approving"
	"github.com/chant-bot/chant/engine/project"
)

// RevokeOptions are those of `chant revoke`.
type RevokeOptions struct {
	ActOptions

	Env   string `placeholder:"ENV" help:"Environment of the gate. Default: all."`
	Forge string `placeholder:"FORGE" help:"Forge of the revoking account: github, gitlab or forgejo. Default: the job's forge, or else github."`
}

// Revoke takes back every approval of a gate, permanently. Without an env it does so in every env.
func Revoke(ctx context.Context, h *Host, o RevokeOptions) error {
	if err := checkForge(o.Forge); err != nil {
		return err
	}
	act, err := h.process().act(o.ActOptions, o.Env, o.Forge)
	if err != nil {
		return err
	}
	c, err := h.open(ctx, o.Forge)
	if err != nil {
		return err
	}
	d, projectName, err := c.projectToRevoke(ctx, act.Op, o.Project)
	if err != nil {
		return err
	}
	// Drop the job's default URL, so that this is not taken for a repeat of an earlier revocation at that URL.
	act.URL = o.URL
	ops, err := approving.OpsToRevoke(ctx, c.client, d, projectName, act)
	if err != nil {
		return refusedIsFailed(err)
	}
	for _, act.Op = range ops {
		written, err := approving.Revoke(ctx, h.newStage(), c.client, approving.Revocation{Act: act, Prefix: project.LedgerPrefix(projectName)})
		if err != nil {
			return err
		}
		h.out().sayf("revoked every approval of %s %s in %s by %s", act.Op, act.Gate, cmp.Or(act.Env, "every environment"), act.By)
		h.pushed(written, c)
	}
	return nil
}

// projectToRevoke falls back to the op's name, so that an invalid declaration cannot block a revocation.
func (c *checkout) projectToRevoke(ctx context.Context, op, flag string) (*project.Declaration, string, error) {
	d, err := c.atBase(ctx)
	switch {
	case err == nil:
		projectName, err := projectOfOp(d, op, flag)
		return d, projectName, err
	case repository.ForUser(err) == nil:
		return nil, "", err
	}
	return &project.Declaration{}, cmp.Or(flag, project.ProjectOfOp(op)), nil
}
