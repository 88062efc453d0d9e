package statecheck

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/removals"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
)

// checkRemoval refuses to destroy a removed root if another root has its state or its resources, or still reads it.
// Otherwise it adds a notice about the destroy.
func (c *checker) checkRemoval(ctx context.Context, checked *Root, r *scoping.Removal) error {
	stored := checked.Plan.Stored
	if stored != nil && stored.Resources == 0 {
		return nil
	}
	now := c.scope
	before := r.Old
	location := before.Roots[checked.Name].State
	if stored != nil && len(stored.Objects) > 0 {
		c.readObjects(ctx, slices.Sorted(maps.Keys(now.Roots)))
	}
	var readers []string
	for _, name := range slices.Sorted(maps.Keys(now.Roots)) {
		if place := checked.Plan.State; place != "" && now.Roots[name].State.MayBe(location) && c.stateOf(ctx, name).State == place {
			c.notices = append(c.notices, fmt.Sprintf("root %s is removed and root %s has its state, so nothing is destroyed", checked.Name, name))
			return c.planner.DestroyNothing(checked.Name)
		}
		isNew := !before.HasState(now.StateOf(name))
		if isNew && c.stateOf(ctx, name).Stored == nil && now.Roots[name].State.MayBe(location) {
			return c.planner.CannotDestroy(ctx, checked.Name, removals.MayBeRenamedError(checked.Name, name))
		}
		if err := c.checkTakenOver(checked, name, isNew); err != nil {
			return c.planner.CannotDestroy(ctx, checked.Name, err)
		}
		if readsFrom(now.Roots[name], before.Roots[checked.Name]) {
			readers = append(readers, name)
		}
	}
	if len(readers) > 0 {
		return c.planner.CannotDestroy(ctx, checked.Name, repository.Refusef("its outputs are still read by %s; remove those reads too", strings.Join(readers, ", ")))
	}
	if err := c.refuseReadElsewhere(ctx, checked.Name, r); err != nil {
		return c.planner.CannotDestroy(ctx, checked.Name, err)
	}
	c.denyRecreated(checked, before)
	c.notices = append(c.notices, removals.Notices(r, c.scope.Linked, checked.Name)...)
	return nil
}

// denyRecreated objects to a destroy if a new root creates an object with the same arguments. Reviewers can waive that,
// because the two may be in different accounts.
func (c *checker) denyRecreated(checked *Root, before *scoping.Scope) {
	now := c.scope
	plan := checked.Plan
	for _, name := range slices.Sorted(maps.Keys(now.Roots)) {
		if plan.Stored == nil || c.found[name].Stored == nil || before.HasState(now.StateOf(name)) {
			continue
		}
		destroyed, created := plan.Stored.Twin(c.found[name].Stored)
		if destroyed == "" {
			continue
		}
		c.planner.Deny(checked.Name, terraform.SameObjectRule, fmt.Sprintf("it destroys %s, which the new root %s creates as %s with the same arguments; move the state to %[2]s instead", destroyed, name, created))
	}
}

func readsFrom(reader, root *tfscan.Root) bool {
	byDependency := reader.Unit != nil && root.Unit != nil && slices.ContainsFunc(reader.Unit.Dependencies, func(d tfscan.Dependency) bool { return d.Dir == root.Unit.Dir })
	byRemoteState := root.State.Resolved() && slices.ContainsFunc(reader.RemoteStates, func(s *tfscan.RemoteState) bool { return slices.Contains(s.Locations, root.State) })
	return byDependency || byRemoteState
}

// refuseReadElsewhere refuses to destroy a root while code that another environment has deployed reads it. The destroy
// cannot wait for that environment, which may itself be waiting for this one.
func (c *checker) refuseReadElsewhere(ctx context.Context, name string, r *scoping.Removal) error {
	now := c.scope
	for _, env := range now.Envs {
		if env.Name == now.Env.Name || !now.OnBranch(env) {
			continue
		}
		snap, err := c.scope.Client.Snapshot(ctx)
		if err != nil {
			return err
		}
		records, err := repository.ReadEnv(snap, project.LedgerPrefix(c.scope.Project.ProjectName), env.Name)
		if err != nil {
			return err
		}
		for _, commit := range records.Deployments() {
			before, err := c.scope.Scanner.At(ctx, commit)
			if err != nil {
				return err
			}
			for _, reader := range readersIn(now, before, env.Name, r.Old.Roots[name]) {
				if root := records.Root(reader); slices.Contains([]string{cmp.Or(root.Deployed, records.Base()), root.Stop.Started}, commit) {
					return repository.Refusef("root %s still reads it in the code that environment %s has deployed; remove that read and apply it first", reader, env.Name)
				}
			}
		}
	}
	return nil
}

// readersIn returns the roots of an environment that read a given root at an earlier commit, unless they are now
// disabled or abandoned. before may be nil.
func readersIn(s *scoping.Scope, before *scanning.Scan, env string, read *tfscan.Root) (readers []string) {
	if before == nil {
		return nil
	}
	then, declared := before.DeclaredEnv(env)
	for _, c := range before.Project.Components {
		for _, root := range c.Roots() {
			disabled := slices.ContainsFunc(s.Project.Components, func(now *project.Component) bool { return now.Disabled && slices.Contains(now.Roots(), root) })
			wasDeployed := declared && then.Deploys(c) && !c.Disabled
			retired := disabled || s.Project.Abandons(root)
			if wasDeployed && !retired && readsFrom(before.Roots[root], read) {
				readers = append(readers, root)
			}
		}
	}
	return readers
}

// ComparesObjects reports whether Check needs the resource IDs in a component's states, because the change removes a
// root. IDs may be secret, so such a plan cannot come from a cache or another worker.
func ComparesObjects(now *scoping.Scope, component string) bool {
	for _, r := range now.Removals {
		if r.Component == component {
			return true
		}
		if r.Kind != "" || r.Old == nil {
			continue
		}
		for _, root := range now.Components[component].Roots() {
			// A Terragrunt unit counts as importing, because it can generate an import block.
			if now.Roots[root] == nil || !r.Old.HasState(now.StateOf(root)) || now.UnitOf(root) != nil || len(readCode(now.Scan, root).importing) > 0 {
				return true
			}
		}
	}
	return false
}
