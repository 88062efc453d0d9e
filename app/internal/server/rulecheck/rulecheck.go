// Package rulecheck lists what a change to the central rules would affect. It writes nothing to the forge or the
// ledger.
package rulecheck

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

// Check is the check of one repository.
type Check struct {
	Reader gather.Reader
	// Client has the present rules.
	Client   *repository.Client
	Proposed central.Set
	// Branches are read besides the default one and those that a declaration names.
	Branches []string
	// Unapplied may have the merges of other repositories too.
	Unapplied []storage.UnappliedMerge

	found Found
	open  []engine.Change
}

// Found is the result of a Check.
type Found struct {
	// Envs are the environments to list. Problems say what could not be read.
	Envs     []Env
	Problems []string
	// Used names the proposed rules that select an environment.
	Used []string
}

// Run reads the repository.
func (c *Check) Run(ctx context.Context) Found {
	open, err := c.Client.Forge.OpenChanges(ctx, c.Client.Repo)
	c.report("its open pull requests", err)
	c.open = slices.SortedFunc(slices.Values(open), func(a, b engine.Change) int { return a.Number - b.Number })
	branches := append([]string{c.Client.DefaultBranch}, c.Branches...)
	for i := 0; i < len(branches); i++ {
		branch := branches[i]
		if slices.Index(branches, branch) < i {
			continue
		}
		d, err := c.declarationOf(ctx, branch)
		c.report("branch "+branch, err)
		if d == nil {
			continue
		}
		for _, env := range d.Envs(c.Reader.DefaultEnv) {
			if env.Branch != "" {
				branches = append(branches, env.Branch)
			}
		}
		for _, env := range d.EnvsOf(branch, c.Reader.DefaultEnv) {
			c.addEnv(ctx, guards.PolicyOf(d, env))
		}
	}
	return c.found
}

func (c *Check) report(what string, err error) {
	if err != nil {
		c.found.Problems = append(c.found.Problems, note.Plain(what+": "+err.Error()))
	}
}

// declarationOf returns a branch's declaration, or nil if it deploys nothing. A default branch without a declaration has
// the default environment, in which the server plans the pull request that adds one.
func (c *Check) declarationOf(ctx context.Context, branch string) (*project.Declaration, error) {
	tip, err := c.Client.TipOf(ctx, branch)
	var bound repository.Bound
	if err == nil {
		bound, err = c.Client.BoundAt(ctx, tip)
	}
	switch {
	case !errors.Is(err, project.ErrNoDeclaration) && !errors.Is(err, repository.ErrGone):
		return bound.Declaration, err
	case branch == c.Client.DefaultBranch:
		bound = repository.Undeclared()
	}
	return bound.Declaration, nil
}

func (c *Check) addEnv(ctx context.Context, policy guards.Policy) {
	name := policy.Env.Name
	now, proposed := repository.Central(c.Client).In(name), c.Proposed.In(name)
	required := proposed.Enforcing("").Requirements()
	for _, rule := range required {
		c.found.Used = append(c.found.Used, rule.Name)
	}
	faults, err := repository.NameFaults(ctx, c.Client.Forge, c.Client.Repo, central.RuleLists(required))
	c.report("the people and teams of "+name, err)
	env := Env{
		Name: name, Branch: policy.Env.Branch,
		Changes:     central.Impacts(c.Client.Repo.Instance, now, proposed),
		CannotApply: central.Obstacles(policy.Env, policy.Identity, required),
	}
	for _, fault := range faults {
		if fault.Blocks {
			env.CannotApply = append(env.CannotApply, fault.Obstacle)
		} else {
			env.Warnings = append(env.Warnings, fault.Obstacle)
		}
	}
	if len(env.Changes) > 0 {
		env.Pulls = c.pullsIn(ctx, policy, central.NewPolicies(now, proposed))
		env.Merges = c.mergesIn(name)
	}
	if len(env.Changes)+len(env.CannotApply)+len(env.Warnings) > 0 {
		c.found.Envs = append(c.found.Envs, env)
	}
}

func (c *Check) mergesIn(env string) (merges []Merge) {
	for _, u := range c.Unapplied {
		if u.RepoKey == c.Client.Repo.Key() && u.Env == env {
			merges = append(merges, Merge{Number: u.Number, Title: note.Plain(u.Title), Project: u.Project, Status: note.Plain(u.Status)})
		}
	}
	return merges
}

// pullsIn lists the open pull requests into an environment's branch, without those whose plan has nothing to apply there.
func (c *Check) pullsIn(ctx context.Context, policy guards.Policy, policies []string) (pulls []Pull) {
	for _, change := range c.open {
		if change.BaseBranch != policy.Env.Branch {
			continue
		}
		what := fmt.Sprintf("#%d in %s", change.Number, policy.Env.Name)
		plans, err := c.Reader.Store.Planned(ctx, c.Client.Repo, change.Number, change.Head, change.BaseBranch)
		c.report(what, err)
		unplanned := Pull{Number: change.Number, Title: note.Plain(change.Title), Plan: Unplanned, CheckedBy: policies}
		empty := slices.ContainsFunc(plans, hosting.IsEmptyPlan) && !policy.Env.InCI()
		plans = slices.DeleteFunc(plans, func(p hosting.Plan) bool { return p.Env != policy.Env.Name || policy.Env.InCI() })
		if err == nil && len(plans) == 0 && !empty {
			pulls = append(pulls, unplanned)
		}
		for _, plan := range plans {
			if plan.Report.Status == report.Nothing || plan.NothingDue {
				continue
			}
			pull, err := c.decide(ctx, unplanned, change, policy, plan)
			c.report(what, err)
			if err == nil {
				pulls = append(pulls, pull)
			}
		}
	}
	return pulls
}

func (c *Check) decide(ctx context.Context, pull Pull, change engine.Change, policy guards.Policy, plan hosting.Plan) (Pull, error) {
	pull.Project = plan.Project
	if plan.Report.Status != report.Planned {
		pull.Plan = Failed
		return pull, nil
	}
	pull.Plan = Planned
	if err := c.Client.FetchHead(ctx, change.Number, change.Head); err != nil {
		return pull, err
	}
	now, err := c.lacks(ctx, c.Client, change, policy, plan)
	if err != nil {
		return pull, err
	}
	pull.ApprovedNow = len(now) == 0
	pull.Lacks, err = c.lacks(ctx, repository.UnderRules(c.Client, c.Proposed.Enforcing("")), change, policy, plan)
	return pull, err
}

func (c *Check) lacks(ctx context.Context, client *repository.Client, change engine.Change, declared guards.Policy, plan hosting.Plan) ([]string, error) {
	inForce, err := gather.InForce(ctx, client, declared, plan.Project)
	if err != nil {
		return nil, err
	}
	approval, err := c.Reader.ApprovalUnder(ctx, client, change, declared, plan)
	lacks := central.Lacks(client.Repo.Instance, plan.Report.Digest, approval, inForce.Env.MinApprovals)
	for i, text := range lacks {
		lacks[i] = note.Plain(text)
	}
	return lacks, err
}
