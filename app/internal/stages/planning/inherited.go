package planning

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// findInherited finds the states that this environment gets from one that was deleted, renamed or
// put on another branch. Only an apply checks, so that the pull request with the repair can be planned.
func (s *scope) findInherited(ctx context.Context, in PlanInput) error {
	if !in.KeepTrees || len(s.envs) == 0 {
		return nil
	}
	snap, err := in.Site.Snapshot(ctx)
	if err != nil {
		return err
	}
	names, err := repository.DeployedEnvs(snap, project.LedgerPrefix(in.Project.Member))
	if err != nil {
		return err
	}
	for _, name := range names {
		if !s.declaresHere(s.envs, name) {
			if err := s.inheritFrom(ctx, in, snap, name, slices.Contains(names, s.env.Name)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *scope) declaresHere(envs []project.Env, name string) bool {
	return slices.ContainsFunc(envs, func(e project.Env) bool { return e.Name == name && s.onBranch(e) })
}

// inheritFrom handles one former owner. applied says that this environment has applied a commit.
func (s *scope) inheritFrom(ctx context.Context, in PlanInput, snap *ledger.Snapshot, former string, applied bool) error {
	gained := s.statesIn(s.env)
	records, err := repository.ReadDeployed(snap, project.LedgerPrefix(in.Project.Member), former)
	if err == nil && applied {
		if err := s.dropOwned(ctx, in, snap, records, gained); err != nil || len(gained) == 0 {
			return err
		}
	}
	if err == nil {
		err = s.inheritLeft(ctx, in, snap, former, gained)
	}
	roots := records.Commits()
	for _, commit := range lists.Union([]string{roots.Commit}, slices.Sorted(maps.Values(roots.Ahead))) {
		if err == nil {
			err = s.inheritAt(ctx, in, snap, former, commit, gained)
		}
	}
	if err != nil {
		return err
	}
	return s.followAhead(ctx, in, roots.Ahead)
}

// followAhead notes how far some roots had got in a former environment, under the names that their states have now.
func (s *scope) followAhead(ctx context.Context, in PlanInput, ahead map[string]string) error {
	if len(s.former) == 0 {
		return nil
	}
	present := map[stateID]string{}
	for name := range s.roots {
		present[s.stateOf(name)] = name
	}
	for _, commit := range slices.Compact(slices.Sorted(maps.Values(ahead))) {
		onBranch, _ := in.Site.Clone.IsAncestor(ctx, commit, in.Checkout.Commit) // a rewrite may have removed it
		if !onBranch {
			continue
		}
		err := in.withCommit(ctx, commit, func(before *scanned) error {
			if before == nil {
				return nil
			}
			for old := range before.roots {
				if name := present[before.stateOf(old)]; name != "" && ahead[old] == commit {
					s.aheadBefore[name] = commit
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

// inheritAt handles the gained states that a former owner had at a commit that it applied.
func (s *scope) inheritAt(ctx context.Context, in PlanInput, snap *ledger.Snapshot, former, applied string, gained map[stateID]*project.Component) error {
	commit, _, err := in.sinceApplied(ctx, snap, former, applied)
	if err != nil {
		return err
	}
	return in.withCommit(ctx, commit, func(before *scanned) error {
		if before == nil {
			return nil
		}
		old, declared := before.env(former)
		if !declared || slices.ContainsFunc(s.envs, func(e project.Env) bool { return e.Name == former && e.Branch == old.Branch }) {
			return nil // compareWith checks an environment that has stayed on another branch
		}
		owned := before.statesIn(old)
		if own, declared := before.env(s.env.Name); declared && s.onBranch(own) {
			for state := range before.statesIn(own) {
				delete(owned, state) // shared
			}
		}
		now := repository.NewBound(in.Checkout.Workspace.Declaration, nil)
		if s.env.Branch != "" { // the rules in force are the tip's
			if now, _, err = in.Site.BoundNow(ctx, s.env.Branch); err != nil {
				return err
			}
		}
		lost := project.LostRules(old, before.checkout.Workspace.Declaration.Identity, s.env, now.Identity)
		for _, c := range s.project.Components {
			for _, root := range c.Roots() {
				if state := s.stateOf(root); gained[state] != nil && owned[state] != nil {
					s.inherit(c, root, former, lost)
				}
			}
		}
		return nil
	})
}

// dropOwned deletes the states that this environment has applied since the former owner went. It
// could not have done so without the approval of their move.
func (s *scope) dropOwned(ctx context.Context, in PlanInput, snap *ledger.Snapshot, former rootstate.Env, states map[stateID]*project.Component) error {
	records, err := repository.ReadDeployed(snap, project.LedgerPrefix(in.Project.Member), s.env.Name)
	if err != nil {
		return err
	}
	commit, files, err := in.sinceApplied(ctx, snap, s.env.Name, records.Commits().Commit)
	if err != nil {
		return err
	}
	for _, theirs := range append(slices.Collect(maps.Values(former.Commits().Ahead)), former.Base()) {
		if newer, _ := in.Site.Clone.IsAncestor(ctx, commit, theirs); newer { // as after renaming an environment back
			return nil
		}
	}
	if !slices.ContainsFunc(files, s.placesState) {
		clear(states)
		return nil
	}
	return in.withCommit(ctx, commit, func(last *scanned) error {
		if last == nil || s.declaresHere(last.checkout.Workspace.Declaration.Envs(s.env.Name), former.Name) {
			return nil
		}
		if own, declared := last.env(s.env.Name); declared {
			for state := range last.statesIn(own) {
				delete(states, state)
			}
		}
		return nil
	})
}

// inherit lets this environment approve a move, unless it lacks rules that the former owner had.
func (s *scope) inherit(c *project.Component, root, former string, lost []string) {
	switch escape := s.whyEscapes(root, former, s.env.Name); {
	case escape != nil:
		s.held = escape
		s.exclude(c, escape.Error())
	case len(lost) > 0:
		why := fmt.Sprintf("%s: the state of root %s keeps the approval rules of environment %s, which x-bot.envs no longer has on this branch, and %s lacks some: %s. "+
			`Declare %[3]s again with "components": ["none"] and a gate of its own; its approvers can then approve the move, and once that has applied you can delete it. `+
			"If %[4]s is a new environment, you can instead give it those rules and approve the move there",
			s.checkout.Workspace.Declaration.File, root, former, s.env.Name, strings.Join(lost, "; "))
		s.held = &failure.Refusal{Message: why}
		s.exclude(c, why)
	case s.components[c.Name].Excluded == "": // otherwise a declared owner has to approve first
		s.move(c, root, former)
		s.former = lists.Union(s.former, []string{former})
	}
}
