package statecheck

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/stages/planning/removals"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/project"
)

// checkRemoval refuses to destroy what another root has taken over, and describes the removal.
func (c *checker) checkRemoval(ctx context.Context, m *Root, r *scoping.Removal) error {
	stored := m.Plan.Stored
	if stored != nil && stored.Resources == 0 {
		return nil
	}
	now, before := c.scope, r.Old
	location := before.Roots[m.Name].State
	if stored != nil && len(stored.Objects) > 0 {
		c.readObjects(ctx, slices.Sorted(maps.Keys(now.Roots)))
	}
	var readers []string
	for _, name := range slices.Sorted(maps.Keys(now.Roots)) {
		if place := m.Plan.State; place != "" && now.Roots[name].State.MayBe(location) && c.stateOf(ctx, name).State == place {
			c.notices = append(c.notices, fmt.Sprintf("root %s is removed and root %s has its state, so nothing is destroyed", m.Name, name))
			return c.planner.DestroyNothing(m.Name)
		}
		isNew := !before.HasState(now.StateOf(name))
		if isNew && c.stateOf(ctx, name).Stored == nil && now.Roots[name].State.MayBe(location) {
			return c.planner.CannotDestroy(ctx, m.Name, removals.MayBeRenamed(m.Name, name))
		}
		if err := c.checkTakenOver(m, name, isNew); err != nil {
			return c.planner.CannotDestroy(ctx, m.Name, err)
		}
		if readsFrom(now.Roots[name], before.Roots[m.Name]) {
			readers = append(readers, name)
		}
	}
	if len(readers) > 0 {
		return c.planner.CannotDestroy(ctx, m.Name, failure.Refusef("its outputs are still read by %s; remove those reads too", strings.Join(readers, ", ")))
	}
	if err := c.refuseReadElsewhere(ctx, m.Name, r); err != nil {
		return c.planner.CannotDestroy(ctx, m.Name, err)
	}
	c.denyTwins(m, before)
	c.notices = append(c.notices, removals.Notices(r, c.scope.Linked, m.Name)...)
	return nil
}

// denyTwins denies a destroy if a new root creates the same object. It can be waived, because the two may be
// in different accounts.
func (c *checker) denyTwins(m *Root, before *scoping.Scope) {
	now, plan := c.scope, m.Plan
	for _, name := range slices.Sorted(maps.Keys(now.Roots)) {
		if plan.Stored == nil || c.found[name].Stored == nil || before.HasState(now.StateOf(name)) {
			continue
		}
		destroyed, created := plan.Stored.Twin(c.found[name].Stored)
		if destroyed == "" {
			continue
		}
		c.planner.Deny(m.Name, terraform.SameObjectRule, fmt.Sprintf("it destroys %s, which the new root %s creates as %s with the same arguments; move the state to %[2]s instead", destroyed, name, created))
	}
}

func readsFrom(reader, root *tfscan.Root) bool {
	return reader.Unit != nil && root.Unit != nil && slices.ContainsFunc(reader.Unit.Dependencies, func(d tfscan.Dependency) bool { return d.Dir == root.Unit.Dir }) ||
		root.State.Resolved() && slices.ContainsFunc(reader.RemoteStates, func(s *tfscan.RemoteState) bool { return slices.Contains(s.Locations, root.State) })
}

// refuseReadElsewhere refuses to destroy a root while code that another environment has deployed reads it.
// No order can be arranged there, because that environment may itself wait for this one.
func (c *checker) refuseReadElsewhere(ctx context.Context, name string, r *scoping.Removal) error {
	now := c.scope
	for _, env := range now.Envs {
		if env.Name == now.Env.Name || !now.OnBranch(env) {
			continue
		}
		snap, err := c.scope.Site.Snapshot(ctx)
		if err != nil {
			return err
		}
		records, err := repository.ReadEnv(snap, project.LedgerPrefix(c.scope.Project.Member), env.Name)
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
					return failure.Refusef("root %s still reads it in the code that environment %s has deployed; remove that read and apply it first", reader, env.Name)
				}
			}
		}
	}
	return nil
}

// readersIn returns the roots of an environment at an earlier commit that read a root there, unless they are
// now disabled or abandoned. before may be nil.
func readersIn(s *scoping.Scope, before *scanning.Scan, env string, read *tfscan.Root) (readers []string) {
	if before == nil {
		return nil
	}
	then, declared := before.DeclaredEnv(env)
	for _, c := range before.Project.Components {
		for _, root := range c.Roots() {
			disabled := slices.ContainsFunc(s.Project.Components, func(now *project.Component) bool { return now.Disabled && slices.Contains(now.Roots(), root) })
			if declared && then.Deploys(c) && !c.Disabled && !disabled && !s.Project.Abandons(root) && readsFrom(before.Roots[root], read) {
				readers = append(readers, root)
			}
		}
	}
	return readers
}

// ComparesObjects reports whether checkRemoval compares a component's objects. Their identities may be
// secret, so they do not leave the machine that has read them.
func ComparesObjects(now *scoping.Scope, component string) bool {
	for _, r := range now.Removals {
		if r.Component == component {
			return true
		}
		if r.Kind != "" || r.Old == nil {
			continue
		}
		for _, root := range now.Components[component].Roots() {
			// Terragrunt can generate an import block.
			if now.Roots[root] == nil || !r.Old.HasState(now.StateOf(root)) || now.UnitOf(root) != nil || len(readCode(now.Scan, root).importing) > 0 {
				return true
			}
		}
	}
	return false
}
