package scoping

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/rootstate"
)

// findInherited finds the states that this environment gets from one that was deleted, renamed or put on another
// branch. Only an apply checks this, so that a pull request that corrects the declaration can still be planned.
func (s *Scope) findInherited(ctx context.Context) error {
	if !s.ForApply || len(s.Envs) == 0 {
		return nil
	}
	snap, err := s.Client.Snapshot(ctx)
	if err != nil {
		return err
	}
	names, err := repository.DeployedEnvs(snap, project.LedgerPrefix(s.Project.ProjectName))
	if err != nil {
		return err
	}
	for _, name := range names {
		if !s.declaresHere(s.Envs, name) {
			if err := s.inheritFrom(ctx, snap, name, slices.Contains(names, s.Env.Name)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Scope) declaresHere(envs []project.Env, name string) bool {
	return slices.ContainsFunc(envs, func(e project.Env) bool { return e.Name == name && s.OnBranch(e) })
}

// inheritFrom finds the states that this environment gets from one former environment. applied is false if this
// environment has never applied.
func (s *Scope) inheritFrom(ctx context.Context, snap *ledger.Snapshot, former string, applied bool) error {
	gained := s.StatesIn(s.Env)
	records, err := repository.ReadDeployed(snap, project.LedgerPrefix(s.Project.ProjectName), former)
	if err == nil && applied {
		if err := s.dropOwned(ctx, snap, records, gained); err != nil || len(gained) == 0 {
			return err
		}
	}
	if err == nil {
		err = s.inheritUndeclared(ctx, snap, former, gained)
	}
	roots := records.Commits()
	for _, commit := range lists.Union([]string{roots.Commit}, slices.Sorted(maps.Values(roots.Ahead))) {
		if err == nil {
			err = s.inheritAt(ctx, snap, former, commit, gained)
		}
	}
	if err != nil {
		return err
	}
	return s.followAhead(ctx, roots.Ahead)
}

// followAhead records which roots had applied a newer commit than the rest of a former environment. It finds their
// present names by their states.
func (s *Scope) followAhead(ctx context.Context, ahead map[string]string) error {
	if len(s.Former) == 0 {
		return nil
	}
	present := map[scanning.StateID]string{}
	for name := range s.Roots {
		present[s.StateOf(name)] = name
	}
	for _, commit := range slices.Compact(slices.Sorted(maps.Values(ahead))) {
		onBranch, _ := s.Client.Clone.IsAncestor(ctx, commit, s.Checkout.Commit) // a force push may have removed the commit
		if !onBranch {
			continue
		}
		err := s.Scanner.WithCommit(ctx, commit, func(before *scanning.Scan) error {
			if before == nil {
				return nil
			}
			for old := range before.Roots {
				if name := present[before.StateOf(old)]; name != "" && ahead[old] == commit {
					s.AheadBefore[name] = commit
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// inheritAt inherits those of the gained states that a former environment owned at a commit that it applied.
func (s *Scope) inheritAt(ctx context.Context, snap *ledger.Snapshot, former, applied string, gained map[scanning.StateID]*project.Component) error {
	commit, _, err := s.History.SinceApplied(ctx, snap, former, applied)
	if err != nil {
		return err
	}
	return s.Scanner.WithCommit(ctx, commit, func(before *scanning.Scan) error {
		if before == nil {
			return nil
		}
		old, declared := before.DeclaredEnv(former)
		if !declared || slices.ContainsFunc(s.Envs, func(e project.Env) bool { return e.Name == former && e.Branch == old.Branch }) {
			return nil // it is not gone; compareWith checks environments on other branches
		}
		owned := before.StatesIn(old)
		if own, declared := before.DeclaredEnv(s.Env.Name); declared && s.OnBranch(own) {
			for state := range before.StatesIn(own) {
				delete(owned, state) // both environments had it, so it does not move
			}
		}
		now := repository.NewBound(s.Checkout.Workspace.Declaration, nil)
		if s.Env.Branch != "" { // the approval settings at the branch's tip apply, even to an older commit
			if now, _, err = s.Client.BoundNow(ctx, s.Env.Branch); err != nil {
				return err
			}
		}
		lost := project.LostRules(old, before.Checkout.Workspace.Declaration.Identity, s.Env, now.Identity)
		for _, c := range s.Project.Components {
			for _, root := range c.Roots() {
				if state := s.StateOf(root); gained[state] != nil && owned[state] != nil {
					s.inherit(c, root, former, lost)
				}
			}
		}
		return nil
	})
}

// dropOwned deletes from states those that this environment has applied since the former environment was removed. Their
// move must have been approved already.
func (s *Scope) dropOwned(ctx context.Context, snap *ledger.Snapshot, former rootstate.Env, states map[scanning.StateID]*project.Component) error {
	records, err := repository.ReadDeployed(snap, project.LedgerPrefix(s.Project.ProjectName), s.Env.Name)
	if err != nil {
		return err
	}
	commit, files, err := s.History.SinceApplied(ctx, snap, s.Env.Name, records.Commits().Commit)
	if err != nil {
		return err
	}
	for _, theirs := range append(slices.Collect(maps.Values(former.Commits().Ahead)), former.Base()) {
		if newer, _ := s.Client.Clone.IsAncestor(ctx, commit, theirs); newer { // the former environment applied more recently, as when a rename is undone
			return nil
		}
	}
	if !slices.ContainsFunc(files, s.AffectsStateLocation) {
		clear(states)
		return nil
	}
	return s.Scanner.WithCommit(ctx, commit, func(last *scanning.Scan) error {
		if last == nil || s.declaresHere(last.Checkout.Workspace.Declaration.Envs(s.Env.Name), former.Name) {
			return nil
		}
		if own, declared := last.DeclaredEnv(s.Env.Name); declared {
			for state := range last.StatesIn(own) {
				delete(states, state)
			}
		}
		return nil
	})
}

// inherit lets this environment approve the move of a state to itself. It blocks the apply instead if the former owner
// had stricter approval settings or central rules.
func (s *Scope) inherit(c *project.Component, root, former string, lost []string) {
	switch escape := s.checkCentralRules(root, former, s.Env.Name); {
	case escape != nil:
		s.ApplyBlocked = escape
		s.exclude(c, escape.Error())
	case len(lost) > 0:
		why := fmt.Sprintf("%s: the state of root %s keeps the approval rules of environment %s, which x-bot.envs no longer has on this branch, and %s lacks some: %s. "+
			`Declare %[3]s again with "components": ["none"] and a gate of its own; its approvers can then approve the move, and once that has applied you can delete it. `+
			"If %[4]s is a new environment, you can instead give it those rules and approve the move there",
			s.Checkout.Workspace.Declaration.File, root, former, s.Env.Name, strings.Join(lost, "; "))
		s.ApplyBlocked = &repository.Refusal{Message: why}
		s.exclude(c, why)
	case s.Components[c.Name].Excluded == "": // an excluded one still awaits another environment's approval
		s.move(c, root, former)
		s.Former = lists.Union(s.Former, []string{former})
	}
}
