// Package deployable decides which parts of a valid workspace can never deploy, and names each fix.
package deployable

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/project"
)

// The names of the checks, as users write them under "checks".
const (
	notDeployed  = "not-deployed"
	undeclared   = "undeclared"
	localState   = "local-state"
	cannotPlan   = "cannot-plan"
	neverApplies = "never-applies"
	neverGreen   = "never-green"
	approval     = "approval"
	unmatched    = "unmatched"
)

// Facts are a declaration and what its working tree shows.
type Facts struct {
	Declaration *project.Declaration
	Envs        []project.Env
	Projects    []Project
	// Unlisted are the directories with a chant.config file that the workspace does not list.
	Unlisted []string
	// Pipelines has the environments with a generated CI pipeline. The value is true if that pipeline applies.
	Pipelines map[string]bool
	// Unreported says, for each required check that a push would never start, why not.
	Unreported map[string]string
	// Unmatched are the names and patterns in the declaration that select nothing.
	Unmatched project.Problems
	// Branches are the repository's branches, or nil if they are not known.
	Branches []string
	// Forge is "github" or "gitlab" if the remote is that hosted service.
	Forge string
}

// Project is a project and what its files show.
type Project struct {
	project.Project

	Code map[string]Code // by root
	// InOps has the roots that an Op plans or applies.
	InOps map[string]bool
	// Undeclared are the directories with a backend or a Terragrunt unit that are neither used nor excluded.
	Undeclared []string
	// BadSteps says, by component, why one of its steps cannot be planned.
	BadSteps map[string]string
}

// Code is what a scan of one root found.
type Code struct {
	Inputs                              []string
	OverLimit, SyntaxError, UnitProblem string
	OutsideLinks, MissingModules        []string
	BackendLacks                        []string
	StateInCheckout, Terragrunt         bool
}

// Finding is one reason why a part of the workspace cannot deploy. Its message ends with the fix.
type Finding struct {
	Check, Project, File, Message string
	// Info marks a finding that is not an error, because it may be deliberate.
	Info bool
}

// Check returns the findings in a stable order.
func Check(f Facts) (all []Finding) {
	for _, p := range f.Projects {
		for _, found := range slices.Concat(p.unclaimed(), f.components(p), f.undeclared(p)) {
			found.Project = p.ProjectName
			all = append(all, found)
		}
	}
	var unlisted []Finding
	for _, dir := range f.Unlisted {
		unlisted = append(unlisted, f.warn(undeclared, "%s has a chant.config file, but is no member, so nothing in it deploys; list it with the kind other, or ", dir))
	}
	all = slices.Concat(all, fixedBy(f.newProjects(), unlisted), f.recording())
	for _, env := range f.Envs {
		all = append(all, f.applying(env)...)
		all = append(all, f.approving(env)...)
	}
	return slices.Concat(all, f.owners(), f.green(), f.unmatched())
}

func warn(check, file, format string, args ...any) Finding {
	return Finding{Check: check, File: file, Message: fmt.Sprintf(format, args...)}
}

func (f Facts) warn(check, format string, args ...any) Finding {
	return warn(check, f.Declaration.File, format, args...)
}

func (f Finding) asInfo() Finding {
	f.Info = true
	return f
}
