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
		rules, err := get(ctx, c, repo, request{"listing protected tags", needsAdmin}, func(client *gitea.Client, owner, name string) ([]*gitea.TagProtection, *gitea.Response, error) {
			return client.ListTagProtection(owner, name, gitea.ListRepoTagProtectionsOptions{})
		})
		return tagProtection(rules, tag, self.Login), err
	}
	rules, err := get(ctx, c, repo, request{"listing protected branches", needsAdmin}, func(client *gitea.Client, owner, name string) ([]*gitea.BranchProtection, *gitea.Response, error) {
		return client.ListBranchProtections(owner, name, gitea.ListBranchProtectionsOptions{})
	})
	return branchProtection(rules, strings.TrimPrefix(ref, "refs/heads/"), self.Login), err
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

// branchProtection applies the first matching rule: the server lists them by priority.
func branchProtection(rules []*gitea.BranchProtection, branch, self string) forges.Protection {
	at := slices.IndexFunc(rules, func(r *gitea.BranchProtection) bool { return refglob.ForgejoBranch(r.RuleName, branch) })
	if at < 0 {
		return forges.Protection{Open: "no rule covers it"}
	}
	r := rules[at]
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
