package scoping

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/deployable"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// assignEnvironments excludes the components of other environments, and notes why a disabled or unassigned one is not
// planned.
func (s *Scope) assignEnvironments() {
	s.central = repository.Central(s.Client)
	for _, c := range s.Project.Components {
		if s.Env.Deploys(c) {
			if c.Disabled {
				s.Skipped[c.Name] = fmt.Sprintf(`%s: component %s is disabled, so this change to it is neither planned nor applied; remove "enabled": false to plan it`, c.File, c.Name)
			}
			continue
		}
		s.exclude(c, fmt.Sprintf("component %s does not belong to environment %s; see x-bot.envs[].components", c.Name, s.Env.Name))
		if len(EnvsWith(s.Envs, c)) == 0 {
			s.Skipped[c.Name] = fmt.Sprintf("component %s belongs to no environment, so it is neither planned nor applied; to deploy it in %s once that is merged, %s",
				c.Name, s.Env.Name, deployable.NewComponents(s.Checkout.Workspace.Declaration, s.Env, c.Name).Add())
			if c.Env != "" {
				s.Skipped[c.Name] = fmt.Sprintf("component %s is not planned yet: its environment %s is new, and takes effect once merged", c.Name, c.Env)
			}
		}
	}
}

// compareEnvironments finds the states that are shared with another environment, or are moving to or from one.
func (s *Scope) compareEnvironments(ctx context.Context) error {
	for _, other := range s.Envs {
		if other.Name != s.Env.Name {
			if err := s.compareWith(ctx, other); err != nil {
				return err
			}
		}
	}
	if err := s.findMoves(ctx); err != nil {
		return err
	}
	return s.findInherited(ctx)
}

func (s *Scope) exclude(c *project.Component, why string) {
	excluded := *c
	excluded.Disabled = true
	excluded.Excluded = why
	s.Components[c.Name] = &excluded
}

// EnvsWith returns the names of the environments that deploy a component.
func EnvsWith(envs []project.Env, c *project.Component) []string {
	var names []string
	for _, env := range envs {
		if env.Deploys(c) {
			names = append(names, env.Name)
		}
	}
	return names
}

// OnBranch reports whether an environment deploys from the same branch as this one, or names no branch.
func (s *Scope) OnBranch(env project.Env) bool { return env.Branch == s.Env.Branch || env.Branch == "" }

// compareWith finds the states that another environment applies too. On another branch,
// the same component may have another backend.
func (s *Scope) compareWith(ctx context.Context, other project.Env) error {
	if s.OnBranch(other) {
		s.findConflicts(other, s.Scan)
		return nil
	}
	tip, err := s.Client.TipOf(ctx, other.Branch)
	if errors.Is(err, repository.ErrGone) {
		return nil
	}
	if err != nil {
		return err
	}
	return s.Scanner.WithCommit(ctx, tip, func(theirs *scanning.Scan) error {
		if theirs != nil {
			s.findConflicts(other, theirs)
		}
		return nil
	})
}

func (s *Scope) findConflicts(other project.Env, theirs *scanning.Scan) {
	states := theirs.StatesIn(other)
	for _, c := range s.Project.Components {
		for _, root := range c.Roots() {
			switch with := states[s.StateOf(root)]; {
			case with == nil, !s.Env.Deploys(c):
			case s.Env.Lists(c.Name) && other.Lists(c.Name):
				s.refuseShared(c, root, other.Name)
			case with.Name == c.Name:
				s.Conflicts[c.Name] = repository.Refusef("environments %s and %s would both apply the state of root %s; list each environment's components in x-bot.envs[].components and merge that first, or list %s in both if they are meant to share it", s.Env.Name, other.Name, root, c.Name)
			default:
				s.Conflicts[c.Name] = repository.Refusef("component %s of environment %s and component %s of environment %s have the same state; give root %s a backend location of its own, or correct x-bot.envs[].components", c.Name, s.Env.Name, with.Name, other.Name, root)
			}
		}
	}
}

// findMoves finds the states that are moving between environments. It compares the declaration with the commit that
// each owner applied last, so a move ends only when the owner has approved and applied it.
func (s *Scope) findMoves(ctx context.Context) error {
	if len(s.Envs) < 2 {
		return nil
	}
	snap, err := s.Client.Ledger.Snapshot(ctx)
	if err != nil {
		return err
	}
	for _, owner := range s.Envs {
		if !s.OnBranch(owner) {
			continue
		}
		env, err := repository.ReadDeployed(snap, project.LedgerPrefix(s.Project.ProjectName), owner.Name)
		if err != nil {
			return err
		}
		states, err := repository.ReadStates(snap, project.LedgerPrefix(s.Project.ProjectName), owner.Name)
		if err != nil {
			return err
		}
		s.findMovesOfUndeclared(owner.Name, states.States.Left)
		roots := env.Commits()
		byCommit := map[string][]*project.Component{}
		for _, c := range s.Project.Components {
			for _, ref := range stepref.Members(c)[:min(1, len(stepref.Members(c)))] {
				byCommit[roots.At(ref.Member())] = append(byCommit[roots.At(ref.Member())], c)
			}
		}
		for _, applied := range slices.Sorted(maps.Keys(byCommit)) {
			if err := s.movesSince(ctx, snap, owner, applied, byCommit[applied]); err != nil {
				return err
			}
		}
	}
	return nil
}

// movesSince finds the moves of the components that an environment last applied at one commit.
func (s *Scope) movesSince(ctx context.Context, snap *ledger.Snapshot, owner project.Env, applied string, components []*project.Component) error {
	commit, files, err := s.History.SinceApplied(ctx, snap, owner.Name, applied)
	if err != nil || !slices.ContainsFunc(files, s.AffectsStateLocation) {
		return err
	}
	return s.Scanner.WithCommit(ctx, commit, func(before *scanning.Scan) error {
		if before == nil {
			return nil
		}
		received, err := s.withoutAwaited(ctx, snap, owner.Name, before, components)
		s.movesFrom(owner, before, received)
		return err
	})
}

func (s *Scope) movesFrom(owner project.Env, before *scanning.Scan, components []*project.Component) {
	then := slices.Clone(s.Envs)
	was := before.Checkout.Workspace.Declaration
	for i, env := range then {
		// If one of several environments gets its first "components" list, no state moves. Keep the new list in that
		// case, so that it does not look like a move.
		switch old, declared := before.DeclaredEnv(env.Name); {
		case !declared:
			then[i].Components = []string{}
		case old.Components != nil, was.HasEnvs() && len(was.Bot.Envs) == 1:
			then[i] = old
		}
		if env.Name == owner.Name {
			owner = then[i]
		}
	}
	owned := before.StatesIn(owner)
	for _, c := range components {
		for _, root := range c.Roots() {
			old := owned[s.StateOf(root)]
			if old == nil || s.sharesState(c, old.Name, s.StateOf(root)) {
				continue
			}
			now := EnvsWith(s.Envs, c)
			gained := lists.Without(now, EnvsWith(then, old))
			isOwner := owner.Name == s.Env.Name
			leaves := len(gained) > 0 || !s.Env.Deploys(c)
			switch {
			case isOwner && len(gained) > 0 && c.Disabled:
				s.ApplyBlocked = repository.Refusef(`%s: component %s has "enabled": false, so its move from environment %s cannot be planned and approved; enable it until the move has applied, or undo the move`, c.File, c.Name, owner.Name)
			case isOwner && leaves:
				s.move(c, root, owner.Name)
			case slices.Contains(gained, s.Env.Name):
				s.awaitMove(c, owner.Name)
			}
		}
	}
}

// awaitMove excludes a component until the environment that owns its state has approved the move to this one.
func (s *Scope) awaitMove(c *project.Component, owner string) {
	s.Skipped[c.Name] = fmt.Sprintf("component %s is not planned in environment %s: its state belongs to environment %s until that one approves and applies the move", c.Name, s.Env.Name, owner)
	s.exclude(c, s.Skipped[c.Name])
	s.awaited[c.Name] = owner
}

// move selects a component whose state changes environments, so that this environment has to approve the move.
func (s *Scope) move(c *project.Component, root, from string) {
	s.refuseMoveOutOfRules(c, root, from)
	s.Components[c.Name] = c
	s.Moves[c.Name] = "[" + strings.Join(EnvsWith(s.Envs, c), ", ") + "]"
	if !c.Disabled {
		delete(s.Skipped, c.Name)
	}
	s.warn(c.Name, fmt.Sprintf("the state of root %s belongs to environment %s, and the declaration now gives component %s the environments %s; approving this plan approves the move", root, from, c.Name, s.Moves[c.Name]))
}

// sharesState reports whether the component named old still has a state that c now has too. The two then conflict; the
// state has not moved.
func (s *Scope) sharesState(c *project.Component, old string, state scanning.StateID) bool {
	other := s.Components[old]
	return other != nil && old != c.Name && slices.ContainsFunc(other.Roots(), func(root string) bool { return s.StateOf(root) == state })
}
