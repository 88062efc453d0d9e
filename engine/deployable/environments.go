package deployable

import (
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// applies reports whether merges are applied in an environment, by its applyOnMerge setting or by its CI pipeline.
func (f Facts) applies(env project.Env) bool { return env.ApplyOnMerge || f.Pipelines[env.Name] }

func (f Facts) pipelineApplies() bool {
	return slices.Contains(slices.Collect(maps.Values(f.Pipelines)), true)
}

func (f Facts) hasComponents(env project.Env) bool {
	return slices.ContainsFunc(f.Projects, func(p Project) bool {
		return slices.ContainsFunc(p.Components, func(c *project.Component) bool { return !c.Disabled && env.Deploys(c) })
	})
}

// recording returns a finding for each environment in which merges are only recorded, and never applied.
func (f Facts) recording() (all []Finding) {
	var envs []project.Env
	for _, env := range f.Envs {
		switch declared := f.Declaration.HasEnvs(); {
		case declared && !f.applies(env):
			all = append(all, f.warn(neverApplies, "environment %s only records merges; unless you deploy it in another way, ", env.Name))
		case !declared && !f.pipelineApplies() && f.hasComponents(env):
			all = append(all, f.warn(neverApplies, "no environment is declared, so merges are only recorded; "))
		default:
			continue
		}
		envs = append(envs, env)
	}
	return fixedBy(ApplyOnMerge(f.Declaration, envs...), all)
}

func (f Facts) applying(env project.Env) (all []Finding) {
	if !f.Declaration.HasEnvs() {
		return nil
	}
	add := func(text string) { all = append(all, f.warn(neverApplies, "environment %s %s", env.Name, text)) }
	if !f.hasComponents(env) {
		add(`has no roots; set it as a root's "env", correct its "components", or remove it`)
	}
	if f.Branches != nil && env.Branch != "" && !slices.Contains(f.Branches, env.Branch) {
		add("is on the branch " + env.Branch + ", which this clone does not have; correct the name, or create or fetch the branch")
	}
	if !f.applies(env) {
		return all
	}
	if env.InCI() && !f.Pipelines[env.Name] {
		add(`has "execution": "ci", but no generated pipeline applies it; run chant build --components --generate FORGE --pr-loop --apply-on-merge --env ` + env.Name)
	}
	earlier := f.Declaration.Earlier(env.Name)
	for _, first := range f.Envs {
		if slices.Contains(earlier, first.Name) && !f.applies(first) && f.hasComponents(first) {
			add("waits for " + first.Name + `, which does not apply on merge; add the block above, or remove "after"`)
		}
	}
	return all
}

func (f Facts) approving(env project.Env) (all []Finding) {
	if env.InCI() && env.ApproveOnReview {
		all = append(all, f.warn(approval, `environment %s has "execution": "ci", where approveOnReview has no effect; approve with the comment from the plan's note`, env.Name).asInfo())
	}
	return append(all, f.approvers("environment "+env.Name, env.Approvers, env.MinApprovals)...)
}

func (f Facts) owners() (all []Finding) {
	if f.Declaration.Bot == nil {
		return nil
	}
	for _, rule := range f.Declaration.Bot.Rules {
		all = append(all, f.approvers("rule "+rule.Name, rule.Approvers, rule.MinApprovals)...)
	}
	return all
}

// approvers reports a list of approvers that is too short once bots and accounts of other forges are left out.
func (f Facts) approvers(of string, listed []string, needed int) []Finding {
	var unable []string
	for _, who := range listed {
		switch {
		case strings.HasSuffix(who, "[bot]"), strings.Contains(who, ":") && !strings.HasPrefix(who, f.Forge):
			unable = append(unable, who)
		case strings.Contains(who, ":@"): // a team may have any size
			return nil
		}
	}
	if len(unable) == 0 || len(listed)-len(unable) >= needed {
		return nil
	}
	return []Finding{f.warn(approval, `%s cannot get enough approvals, because %s cannot approve here; list people on this repository's forge in "approvers"`, of, strings.Join(unable, ", "))}
}

func (f Facts) green() (all []Finding) {
	if !slices.ContainsFunc(f.Envs, f.applies) && !f.pipelineApplies() {
		return nil
	}
	if bot := f.Declaration.Bot; bot != nil && !bot.Tick && !f.pipelineApplies() {
		all = append(all, f.warn(neverGreen, `x-bot.tick is false, and no generated pipeline tags green commits; remove "tick", unless you run chant ci tick yourself`))
	}
	for _, name := range slices.Sorted(maps.Keys(f.Unreported)) {
		all = append(all, f.warn(neverGreen, "no commit becomes green without the check %q, but %s; run it on pushes to %s, or correct ci.green.phases",
			name, f.Unreported[name], f.Declaration.Green.Branch))
	}
	return all
}
