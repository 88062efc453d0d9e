package gitlab

import (
	"context"
	"errors"
	"slices"
	"strings"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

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
		r, err = c.tagRules(ctx, pid, tag, refglob.GitLab)
	} else {
		r, err = c.branchRules(ctx, pid, strings.TrimPrefix(ref, "refs/heads/"))
	}
	p := r.protection(self, role)
	// Git deletes no protected ref. RemoveTag does, for a Maintainer.
	p.Permanent = (r.matched || err != nil) && (!isTag || role != forges.Admin)
	return p, err
}

// Unreviewed implements forges.ReviewInspector.
func (c *Conn) Unreviewed(ctx context.Context, repo engine.Repo, branch string) (string, error) {
	pid, err := c.project(ctx, repo)
	if err != nil {
		return "", err
	}
	r, err := c.branchRules(ctx, pid, branch)
	if err != nil || !r.matched || slices.ContainsFunc(r.push, func(a *gogitlab.BranchAccessDescription) bool {
		return a.AccessLevel == gogitlab.DeveloperPermissions
	}) {
		return "Developers may push to it", err
	}
	rules, err := list("listing approval rules", needsRead, func(o gogitlab.ListOptions) ([]*gogitlab.ProjectApprovalRule, *gogitlab.Response, error) {
		return c.client.Projects.GetProjectApprovalRules(pid, &gogitlab.GetProjectApprovalRulesListsOptions{ListOptions: o}, with(ctx))
	})
	if errors.Is(err, forges.ErrNotFound) {
		return "this GitLab has no approval rules", nil
	}
	covers := func(b *gogitlab.ProtectedBranch) bool { return refglob.GitLab(b.Name, branch) }
	for _, rule := range rules {
		// A report's rule applies only when a scan finds something.
		if rule.ApprovalsRequired > 0 && rule.RuleType != "report_approver" && (len(rule.ProtectedBranches) == 0 || slices.ContainsFunc(rule.ProtectedBranches, covers)) {
			return "", nil
		}
	}
	return "no approval rule covers it", err
}

// refRules are the entries of all the rules that match a ref.
type refRules struct {
	matched     bool
	push, merge []*gogitlab.BranchAccessDescription
}

func (c *Conn) tagRules(ctx context.Context, pid int64, tag string, matches func(pattern, tag string) bool) (r refRules, err error) {
	rules, err := list("listing protected tags", needsMaintainer, func(o gogitlab.ListOptions) ([]*gogitlab.ProtectedTag, *gogitlab.Response, error) {
		return c.client.ProtectedTags.ListProtectedTags(pid, &gogitlab.ListProtectedTagsOptions{ListOptions: o}, with(ctx))
	})
	for _, rule := range rules {
		if !matches(rule.Name, tag) {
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
