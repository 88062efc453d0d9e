package forgejo

import (
	"cmp"
	"context"
	"slices"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/refglob"
)

// ReserveBranch implements forges.Protector.
func (c *Conn) ReserveBranch(ctx context.Context, repo engine.Repo, branch string) error {
	self, err := c.Self(ctx)
	if err != nil {
		return err
	}
	return c.addBranchRule(ctx, repo, gitea.CreateBranchProtectionOption{
		RuleName: branch, EnablePush: true, EnablePushWhitelist: true, PushWhitelistUsernames: []string{self.Login},
		EnableMergeWhitelist: true, MergeWhitelistUsernames: []string{self.Login},
	})
}

// RequireReview lets a branch change only through approved pull requests on which the statuses
// that match a glob succeed. It may return forges.ErrRuleExists.
func (c *Conn) RequireReview(ctx context.Context, repo engine.Repo, branch, statuses string) error {
	return c.addBranchRule(ctx, repo, gitea.CreateBranchProtectionOption{
		RuleName: branch, RequiredApprovals: 1, DismissStaleApprovals: true, EnableStatusCheck: true, StatusCheckContexts: []string{statuses},
	})
}

// RequiresStatus reports whether a branch's rule has a pattern that matches a status.
func (c *Conn) RequiresStatus(ctx context.Context, repo engine.Repo, branch, status string) (bool, error) {
	rule, err := c.branchRule(ctx, repo, branch)
	if err != nil || rule == nil || !rule.EnableStatusCheck {
		return false, err
	}
	return slices.ContainsFunc(rule.StatusCheckContexts, func(pattern string) bool { return refglob.ForgejoTag(pattern, status) }), nil
}

func (c *Conn) addBranchRule(ctx context.Context, repo engine.Repo, rule gitea.CreateBranchProtectionOption) error {
	if old, err := c.branchRule(ctx, repo, rule.RuleName); err != nil || old != nil {
		return cmp.Or(err, forges.ErrRuleExists)
	}
	_, err := write(ctx, c, repo, request{"protecting a branch", needsAdmin}, func(client *gitea.Client, owner, name string) (*gitea.BranchProtection, *gitea.Response, error) {
		return client.CreateBranchProtection(owner, name, rule)
	})
	return err
}

// ReserveTags implements forges.Protector.
func (c *Conn) ReserveTags(ctx context.Context, repo engine.Repo, prefix string) error {
	self, err := c.Self(ctx)
	if err != nil {
		return err
	}
	rules, err := c.tagRules(ctx, repo)
	if err != nil || slices.ContainsFunc(rules, func(r *gitea.TagProtection) bool { return refglob.MayMatchUnder(r.NamePattern, prefix) }) {
		return cmp.Or(err, forges.ErrRuleExists)
	}
	_, err = write(ctx, c, repo, request{"protecting tags", needsAdmin}, func(client *gitea.Client, owner, name string) (*gitea.TagProtection, *gitea.Response, error) {
		return client.CreateTagProtection(owner, name, gitea.CreateTagProtectionOption{NamePattern: prefix + "**", WhitelistUsernames: []string{self.Login}})
	})
	return err
}
