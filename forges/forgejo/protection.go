package forgejo

import (
	"context"
	"slices"
	"strings"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/refglob"
)

// Protection implements forges.Inspector. The lists of rules have no pages.
func (c *Conn) Protection(ctx context.Context, repo engine.Repo, ref string) (forges.Protection, error) {
	self, err := c.Self(ctx)
	if err != nil {
		return forges.Protection{}, err
	}
	if tag, ok := strings.CutPrefix(ref, "refs/tags/"); ok {
		rules, err := c.tagRules(ctx, repo)
		return tagProtection(rules, tag, self.Login), err
	}
	rule, err := c.branchRule(ctx, repo, strings.TrimPrefix(ref, "refs/heads/"))
	return branchProtection(rule, self.Login), err
}

// Unreviewed implements forges.ReviewInspector.
func (c *Conn) Unreviewed(ctx context.Context, repo engine.Repo, branch string) (string, error) {
	switch r, err := c.branchRule(ctx, repo, branch); {
	case r == nil:
		return "no rule covers it", err
	case r.RequiredApprovals == 0:
		return "the rule " + r.RuleName + " requires no approval", nil
	case r.EnablePush && !r.EnablePushWhitelist:
		return "the rule " + r.RuleName + " allows direct pushes", nil
	}
	return "", nil
}

func (c *Conn) tagRules(ctx context.Context, repo engine.Repo) ([]*gitea.TagProtection, error) {
	return get(ctx, c, repo, request{"listing protected tags", needsAdmin}, func(client *gitea.Client, owner, name string) ([]*gitea.TagProtection, *gitea.Response, error) {
		return client.ListTagProtection(owner, name, gitea.ListRepoTagProtectionsOptions{})
	})
}

// branchRule returns the first matching rule, or nil: the server lists them by priority.
func (c *Conn) branchRule(ctx context.Context, repo engine.Repo, branch string) (*gitea.BranchProtection, error) {
	rules, err := get(ctx, c, repo, request{"listing protected branches", needsAdmin}, func(client *gitea.Client, owner, name string) ([]*gitea.BranchProtection, *gitea.Response, error) {
		return client.ListBranchProtections(owner, name, gitea.ListBranchProtectionsOptions{})
	})
	for _, r := range rules {
		if refglob.ForgejoBranch(r.RuleName, branch) {
			return r, err
		}
	}
	return nil, err
}

// tagProtection allows the users of every matching rule.
func tagProtection(rules []*gitea.TagProtection, tag, self string) forges.Protection {
	var users, teams []string
	matched := false
	for _, r := range rules {
		if refglob.ForgejoTag(r.NamePattern, tag) {
			matched, users, teams = true, append(users, r.WhitelistUsernames...), append(teams, r.WhitelistTeams...)
		}
	}
	if !matched {
		return forges.Protection{Open: "no rule covers it"}
	}
	return allowList(users, teams, self)
}

func branchProtection(r *gitea.BranchProtection, self string) forges.Protection {
	if r == nil {
		return forges.Protection{Open: "no rule covers it"}
	}
	var p forges.Protection
	switch {
	case !r.EnablePush:
		p.Blocked = "the rule " + r.RuleName + " disables pushes"
	case !r.EnablePushWhitelist:
		p.Open = "the rule " + r.RuleName + " has no push allowlist"
	default:
		p = allowList(r.PushWhitelistUsernames, r.PushWhitelistTeams, self)
		if r.PushWhitelistDeployKeys {
			p.Others = append(p.Others, "deploy keys")
		}
	}
	switch {
	case p.Open != "":
	case r.UnprotectedFilePatterns != "":
		p.Open = "the rule " + r.RuleName + " has unprotected file patterns"
	case !r.EnableMergeWhitelist:
		p.Open = "the rule " + r.RuleName + " has no merge allowlist, so a pull request can change it"
	default:
		p.Others = append(p.Others, allowList(r.MergeWhitelistUsernames, r.MergeWhitelistTeams, self).Others...)
	}
	if r.RequireSignedCommits {
		p.Blocked = "the rule " + r.RuleName + " requires signed commits"
	}
	p.Permanent = true
	return p
}

func allowList(users, teams []string, self string) (p forges.Protection) {
	p.Others = slices.DeleteFunc(slices.Clone(users), func(login string) bool { return strings.EqualFold(login, self) })
	switch {
	case len(p.Others) < len(users):
	case len(teams) > 0:
		p.Unsure = self + " is allowed only if it is in the team " + strings.Join(teams, " or ")
	default:
		p.Blocked = self + " is not on the rule's allowlist"
	}
	for _, team := range teams {
		p.Others = append(p.Others, "the team "+team)
	}
	return p
}
