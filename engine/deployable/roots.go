package deployable

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/snippet"
)

func (p Project) unclaimed() (all []Finding) {
	var idle []Finding
	claims := p.Claims()
	for _, name := range slices.Sorted(maps.Keys(p.Roots)) {
		switch root := p.Roots[name]; {
		case claims[name] != "":
		case p.InOps[name]:
			all = append(all, p.obstacle(root)...)
		default:
			idle = append(idle, warn(notDeployed, root.File, "no component deploys root %s; name the root in a component file, or ", name))
		}
	}
	return append(all, fixedBy(snippet.PlainRoots(ConfigFile(p.Project)), idle)...)
}

func (f Facts) undeclared(p Project) (all []Finding) {
	block := NewRoots(f.Declaration, p.Project, p.Undeclared)
	for _, dir := range p.Undeclared {
		all = append(all, warn(undeclared, block.File, "%s has a backend or a Terragrunt unit, but is no root; declare it with a rule, list it in terraform.exclude, or ", dir))
	}
	return fixedBy(block, all)
}

func (f Facts) components(p Project) (all []Finding) {
	var homeless, filtered []Finding
	var names, globs []string
	for _, c := range p.Components {
		envs := slices.DeleteFunc(slices.Clone(f.Envs), func(e project.Env) bool { return !e.Deploys(c) })
		switch {
		case c.Disabled:
			all = append(all, warn(notDeployed, c.File, `%s is disabled; remove "enabled": false to deploy it`, c.Name).asInfo())
		case len(envs) == 0:
			homeless = append(homeless, warn(notDeployed, c.File, `%s belongs to no environment; give its root an "env", or, for example, `, c.Name))
			names = append(names, c.Name)
		default:
			all = append(all, contested(c, envs)...)
			all = append(all, p.steps(c)...)
			for _, name := range c.Roots() {
				if f.filtersOut(p.Code[name].Inputs) {
					filtered = append(filtered, f.warn(cannotPlan, "x-bot.plan.paths matches no file of root %s, so changes to it get no plan to approve; ", name))
					globs = append(globs, path.Join(p.Dir, p.Roots[name].Dir, "**"))
				}
			}
		}
	}
	if len(f.Envs) > 0 {
		homeless = fixedBy(NewComponents(f.Declaration, f.Envs[0], names...), homeless)
	}
	if len(filtered) > 0 {
		paths := snippet.Texts(lists.Union(slices.Clone(f.Declaration.Bot.Plan.Paths), globs)...)
		filtered = fixedBy(snippet.In(f.Declaration.File, snippet.Set("x-bot.plan.paths", paths)), filtered)
	}
	return slices.Concat(all, homeless, filtered)
}

// contested reports a root that two environments of one branch both deploy, unless both list it explicitly.
func contested(c *project.Component, envs []project.Env) []Finding {
	for i, one := range envs {
		for _, other := range envs[i+1:] {
			shared := one.Lists(c.Name) && other.Lists(c.Name)
			if one.Branch == other.Branch && !shared && len(c.Roots()) > 0 {
				return []Finding{warn(cannotPlan, c.File,
					`environments %s and %s would both apply the state of %s; give its root an "env", or list each environment's components`, one.Name, other.Name, c.Name)}
			}
		}
	}
	return nil
}

func (p Project) steps(c *project.Component) (all []Finding) {
	if why := p.BadSteps[c.Name]; why != "" {
		all = append(all, warn(cannotPlan, c.File, "%s", why))
	}
	for _, name := range c.Roots() {
		all = append(all, p.obstacle(p.Roots[name])...)
	}
	return all
}

func (f Facts) filtersOut(files []string) bool {
	bot := f.Declaration.Bot
	if bot == nil || len(bot.Plan.Paths) == 0 || len(files) == 0 {
		return false
	}
	return !slices.ContainsFunc(files, func(file string) bool {
		return slices.ContainsFunc(bot.Plan.Paths, func(glob string) bool { return project.MatchGlob(glob, file) })
	})
}

// obstacle returns the first reason why a root cannot deploy. Later ones may be false, because an unreadable file may
// hold the backend.
func (p Project) obstacle(root project.Root) []Finding {
	found := func(check, text string) []Finding {
		return []Finding{warn(check, root.File, "root %s: %s", root.Name, text)}
	}
	switch code := p.Code[root.Name]; {
	case code.OverLimit != "":
		return found(cannotPlan, code.OverLimit)
	case len(code.OutsideLinks) > 0:
		return found(cannotPlan, code.OutsideLinks[0]+" is a link that leads outside the repository; commit the file itself")
	case code.UnitProblem != "":
		return found(cannotPlan, code.UnitProblem)
	case root.Hooks.Any(): // a hook may write or replace any file
		return nil
	case code.SyntaxError != "":
		return found(cannotPlan, code.SyntaxError+"; correct the file")
	case len(code.Inputs) == 0:
		return found(cannotPlan, root.Dir+` has no Terraform files; correct "dir"`)
	case len(code.MissingModules) > 0:
		return found(cannotPlan, "the module "+code.MissingModules[0]+" does not exist; correct its source, or check out its submodule")
	case code.StateInCheckout && !p.keepsNoState(root):
		return found(localState, "its state is in the checkout, which chant discards after each run; give it a remote backend")
	case len(code.BackendLacks) > 0 && !code.Terragrunt:
		return found(cannotPlan, "its backend has no "+strings.Join(code.BackendLacks, ", ")+"; "+p.backendOf(root, code.BackendLacks))
	}
	return nil
}

// keepsNoState reports whether the root may be managed by choudoufu, a tool that can work without a state.
func (p Project) keepsNoState(root project.Root) bool {
	return root.Binary == "" && p.Config != nil && p.Config.Terraform != nil && p.Config.Terraform.Binary == "choudoufu"
}

// ExcludedFromRunAll is why a Terragrunt unit whose exclude block lacks no_run cannot be planned.
const ExcludedFromRunAll = "its exclude block affects only run --all, which chant does not use; set no_run = true in the block to skip the unit, or remove the block to apply it"
