package gitlab

import (
	"context"
	"strings"

	gogitlab "gitlab.com/gitlab-org/api/client-go"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/refglob"
)

// Protection implements forges.Inspector. Of several matching rules, the most permissive applies.
func (c *Conn) Protection(ctx context.Context, repo engine.Repo, ref string) (forges.Protection, error) {
	self, role, err := c.ownRole(ctx, repo)
	if err != nil {
		return forges.Protection{Permanent: true}, err
	}
	pid, err := c.project(ctx, repo)
	if err != nil {
		return forges.Protection{Permanent: true}, err
	}
	var r refRules
	tag, isTag := strings.CutPrefix(ref, "refs/tags/")
	if isTag {
		r, err = c.tagRules(ctx, pid, tag)
	} else {
		r, err = c.branchRules(ctx, pid, strings.TrimPrefix(ref, "refs/heads/"))
	}
	p := r.protection(self, role)
	// Git deletes no protected ref. RemoveTag does, for a Maintainer.
	p.Permanent = (r.matched || err != nil) && (!isTag || role != forges.Admin)
	return p, err
}

// refRules are the entries of all the rules that match a ref.
type refRules struct {
	matched     bool
	push, merge []*gogitlab.BranchAccessDescription
}

func (c *Conn) tagRules(ctx context.Context, pid int64, tag string) (r refRules, err error) {
	rules, err := list("listing protected tags", needsMaintainer, func(o gogitlab.ListOptions) ([]*gogitlab.ProtectedTag, *gogitlab.Response, error) {
		return c.client.ProtectedTags.ListProtectedTags(pid, &gogitlab.ListProtectedTagsOptions{ListOptions: o}, with(ctx))
	})
	for _, rule := range rules {
		if !refglob.GitLab(rule.Name, tag) {
			continue
		}
		r.matched = true
		for _, a := range rule.CreateAccessLevels {
			r.push = append(r.push, &gogitlab.BranchAccessDescription{
				AccessLevel: a.AccessLevel, AccessLevelDescription: a.AccessLevelDescription, UserID: a.UserID, GroupID: a.GroupID, DeployKeyID: a.DeployKeyID,
			})
		}
	}
	return r, err
}

func (c *Conn) branchRules(ctx context.Context, pid int64, branch string) (r refRules, err error) {
	rules, err := list("listing protected branches", needsMaintainer, func(o gogitlab.ListOptions) ([]*gogitlab.ProtectedBranch, *gogitlab.Response, error) {
		return c.client.ProtectedBranches.ListProtectedBranches(pid, &gogitlab.ListProtectedBranchesOptions{ListOptions: o}, with(ctx))
	})
	for _, rule := range rules {
		if refglob.GitLab(rule.Name, branch) {
			r.matched, r.push, r.merge = true, append(r.push, rule.PushAccessLevels...), append(r.merge, rule.MergeAccessLevels...)
		}
	}
	return r, err
}

func (r refRules) protection(self engine.Actor, role forges.Permission) (p forges.Protection) {
	if !r.matched {
		return forges.Protection{Open: "no rule covers it"}
	}
	allowed, viaGroup := false, false
	for i, a := range append(r.push, r.merge...) {
		pushes := i < len(r.push)
		switch {
		case a.UserID == self.ID:
			allowed = allowed || pushes
		case a.UserID != 0 || a.GroupID != 0 || a.DeployKeyID != 0:
			viaGroup = viaGroup || pushes && a.GroupID != 0
			p.Others = append(p.Others, a.AccessLevelDescription)
		case a.AccessLevel == gogitlab.NoPermissions:
		case a.AccessLevel <= gogitlab.DeveloperPermissions:
			allowed = allowed || pushes
			p.Open = "a rule lets Developers push or merge"
		default:
			allowed = allowed || pushes && a.AccessLevel == gogitlab.MaintainerPermissions && role == forges.Admin
			p.Others = append(p.Others, a.AccessLevelDescription)
		}
	}
	switch {
	case allowed:
	case viaGroup:
		p.Unsure = self.Login + " is allowed only if it is in one of the rule's groups"
	default:
		p.Blocked = "no rule lets " + self.Login + " push"
	}
	return p
}
