package gitlab

import (
	"cmp"
	"context"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/refglob"
)

// ReserveBranch implements forges.Protector. It names a role, because only paid tiers can name a user.
func (c *Conn) ReserveBranch(ctx context.Context, repo engine.Repo, branch string) error {
	pid, err := c.project(ctx, repo)
	if err != nil {
		return err
	}
	if old, err := c.branchRules(ctx, pid, branch); err != nil || old.matched {
		return cmp.Or(err, forges.ErrRuleExists)
	}
	_, err = answered[*gogitlab.ProtectedBranch]("protecting a branch", needsMaintainer)(
		c.client.ProtectedBranches.ProtectRepositoryBranches(pid, &gogitlab.ProtectRepositoryBranchesOptions{
			Name: &branch, PushAccessLevel: new(gogitlab.MaintainerPermissions), MergeAccessLevel: new(gogitlab.NoPermissions),
		}, with(ctx)))
	return err
}

// ReserveTags implements forges.Protector.
func (c *Conn) ReserveTags(ctx context.Context, repo engine.Repo, prefix string) error {
	pid, err := c.project(ctx, repo)
	if err != nil {
		return err
	}
	if old, err := c.tagRules(ctx, pid, prefix, refglob.MayMatchUnder); err != nil || old.matched {
		return cmp.Or(err, forges.ErrRuleExists)
	}
	_, err = answered[*gogitlab.ProtectedTag]("protecting tags", needsMaintainer)(
		c.client.ProtectedTags.ProtectRepositoryTags(pid, &gogitlab.ProtectRepositoryTagsOptions{
			Name: new(prefix + "*"), CreateAccessLevel: new(gogitlab.MaintainerPermissions),
		}, with(ctx)))
	return err
}
