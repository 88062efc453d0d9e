package planning

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/rules/deployable"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// assignEnvironments excludes the components of other environments, and finds states that
// are shared with one or are moving to or from one.
func (s *scope) assignEnvironments(ctx context.Context, in PlanInput) error {
	s.central = repository.Central(in.Site)
	for _, c := range s.project.Components {
		if s.env.Deploys(c) {
			if c.Disabled {
				s.skipped[c.Name] = fmt.Sprintf(`%s: component %s is disabled, so this change to it is neither planned nor applied; remove "enabled": false to plan it`, c.File, c.Name)
			}
			continue
		}
		s.exclude(c, fmt.Sprintf("component %s does not belong to environment %s; see x-bot.envs[].components", c.Name, s.env.Name))
		if len(envsWith(s.envs, c)) == 0 {
			s.skipped[c.Name] = fmt.Sprintf("component %s belongs to no environment, so it is neither planned nor applied; to deploy it in %s once that is merged, %s",
				c.Name, s.env.Name, deployable.NewComponents(s.checkout.Workspace.Declaration, s.env, c.Name).Add())
			if c.Env != "" {
				s.skipped[c.Name] = fmt.Sprintf("component %s is not planned yet: its environment %s is new, and takes effect once merged", c.Name, c.Env)
			}
		}
	}
	if in.survey {
		return nil
	}
	for _, other := range s.envs {
		if other.Name != s.env.Name {
			if err := s.compareWith(ctx, in, other); err != nil {
				return err
			}
		}
	}
	if err := s.findMoves(ctx, in); err != nil {
		return err
	}
	return s.findInherited(ctx, in)
}

func (s *scope) exclude(c *project.Component, why string) {
	excluded := *c
	excluded.Disabled, excluded.Excluded = true, why
	s.components[c.Name] = &excluded
}

func envsWith(envs []project.Env, c *project.Component) []string {
	var names []string
	for _, env := range envs {
		if env.Deploys(c) {
			names = append(names, env.Name)
		}
	}
	return names
}

// env returns an environment as the checkout itself declares it.
func (s *scanned) env(name string) (project.Env, bool) {
	for _, env := range s.checkout.Workspace.Declaration.Envs(name) {
		if env.Name == name {
			return env, true
		}
	}
	return project.Env{}, false
}

// statesIn maps the states of an environment to their components.
func (s *scanned) statesIn(env project.Env) map[stateID]*project.Component {
	states := map[stateID]*project.Component{}
	for _, c := range s.project.Components {
		for _, root := range c.Roots() {
			if env.Deploys(c) {
				states[s.stateOf(root)] = c
			}
		}
	}
	return states
}

func (s *scope) onBranch(env project.Env) bool { return env.Branch == s.env.Branch || env.Branch == "" }

// compareWith finds the states that another environment applies too. On another branch,
// the same component may have another backend.
func (s *scope) compareWith(ctx context.Context, in PlanInput, other project.Env) error {
	if s.onBranch(other) {
		s.findConflicts(other, s.scanned)
		return nil
	}
	tip, err := in.Site.TipOf(ctx, other.Branch)
	if errors.Is(err, repository.ErrGone) {
		return nil
	}
	if err != nil {
		return err
	}
	return in.withCommit(ctx, tip, func(theirs *scanned) error {
		if theirs != nil {
			s.findConflicts(other, theirs)
		}
		return nil
	})
}

func (s *scope) findConflicts(other project.Env, theirs *scanned) {
	states := theirs.statesIn(other)
	for _, c := range s.project.Components {
		for _, root := range c.Roots() {
			switch with := states[s.stateOf(root)]; {
			case with == nil, !s.env.Deploys(c):
			case s.env.Lists(c.Name) && other.Lists(c.Name):
				s.refuseShared(c, root, other.Name)
			case with.Name == c.Name:
				s.conflicts[c.Name] = failure.Refusef("environments %s and %s would both apply the state of root %s; list each environment's components in x-bot.envs[].components and merge that first, or list %s in both if they are meant to share it", s.env.Name, other.Name, root, c.Name)
			default:
				s.conflicts[c.Name] = failure.Refusef("component %s of environment %s and component %s of environment %s have the same state; give root %s a backend location of its own, or correct x-bot.envs[].components", c.Name, s.env.Name, with.Name, other.Name, root)
			}
		}
	}
}

// findMoves compares each state's environments with those at the commit that its owner
// applied last. A move therefore ends only when the owner has approved and applied it.
func (s *scope) findMoves(ctx context.Context, in PlanInput) error {
	if len(s.envs) < 2 {
		return nil
	}
	snap, err := in.Site.Ledger.Snapshot(ctx)
	if err != nil {
		return err
	}
	for _, owner := range s.envs {
		if !s.onBranch(owner) {
			continue
		}
		env, err := repository.ReadDeployed(snap, project.LedgerPrefix(in.Project.Member), owner.Name)
		if err != nil {
			return err
		}
		states, err := repository.ReadStates(snap, project.LedgerPrefix(in.Project.Member), owner.Name)
		if err != nil {
			return err
		}
		s.movesOfLeft(owner.Name, states.States.Left)
		roots, byCommit := env.Commits(), map[string][]*project.Component{}
		for _, c := range s.project.Components {
			for _, ref := range MembersOf(c)[:min(1, len(MembersOf(c)))] {
				byCommit[roots.At(ref.Member())] = append(byCommit[roots.At(ref.Member())], c)
			}
		}
		for _, applied := range slices.Sorted(maps.Keys(byCommit)) {
			if err := s.movesSince(ctx, in, snap, owner, applied, byCommit[applied]); err != nil {
				return err
			}
		}
	}
	return nil
}

// movesSince finds the moves of the components that an environment last applied at one commit.
func (s *scope) movesSince(ctx context.Context, in PlanInput, snap *ledger.Snapshot, owner project.Env, applied string, components []*project.Component) error {
	commit, files, err := in.sinceApplied(ctx, snap, owner.Name, applied)
	if err != nil || !slices.ContainsFunc(files, s.placesState) {
		return err
	}
	return in.withCommit(ctx, commit, func(before *scanned) error {
		if before == nil {
			return nil
		}
		received, err := s.withoutAwaited(ctx, in, snap, owner.Name, before, components)
		s.movesFrom(owner, before, received)
		return err
	})
}

// sinceApplied returns the commit that was applied, or failing that the base of the environment or
// the change, and the files that differ from it.
func (in PlanInput) sinceApplied(ctx context.Context, snap *ledger.Snapshot, env, applied string) (commit string, files []string, err error) {
	records, err := repository.ReadDeployed(snap, project.LedgerPrefix(in.Project.Member), env)
	if err != nil {
		return "", nil, err
	}
	commit = cmp.Or(applied, records.Base(), in.Base)
	// An environment that is ahead of the checkout has accepted every move in it.
	shared, err := in.Site.Clone.MergeBase(ctx, commit, in.Checkout.Commit)
	if errors.Is(err, git.ErrUnknownRevision) {
		shared, err = in.Base, nil
	}
	if err != nil {
		return "", nil, err
	}
	files, err = in.Site.Clone.ChangedFiles(ctx, shared, in.Checkout.Commit)
	return shared, files, err
}

// placesState reports whether a file can decide which state a component has.
func (s *scope) placesState(file string) bool {
	for _, root := range s.roots {
		if root.PlacesState(file) {
			return true
		}
	}
	return s.declares(file)
}

func (s *scope) movesFrom(owner project.Env, before *scanned, components []*project.Component) {
	then, was := slices.Clone(s.envs), before.checkout.Workspace.Declaration
	for i, env := range then {
		// Giving their first lists to environments that all had every component is not a move.
		switch old, declared := before.env(env.Name); {
		case !declared:
			then[i].Components = []string{}
		case old.Components != nil, was.HasEnvs() && len(was.Bot.Envs) == 1:
			then[i] = old
		}
		if env.Name == owner.Name {
			owner = then[i]
		}
	}
	owned := before.statesIn(owner)
	for _, c := range components {
		for _, root := range c.Roots() {
			old := owned[s.stateOf(root)]
			if old == nil || s.sharesState(c, old.Name, s.stateOf(root)) {
				continue
			}
			now := envsWith(s.envs, c)
			gained := lists.Without(now, envsWith(then, old))
			switch {
			case owner.Name == s.env.Name && len(gained) > 0 && c.Disabled:
				s.held = failure.Refusef(`%s: component %s has "enabled": false, so its move from environment %s cannot be planned and approved; enable it until the move has applied, or undo the move`, c.File, c.Name, owner.Name)
			case owner.Name == s.env.Name && (len(gained) > 0 || !s.env.Deploys(c)):
				s.move(c, root, owner.Name)
			case slices.Contains(gained, s.env.Name):
				s.awaitMove(c, owner.Name)
			}
		}
	}
}

// awaitMove excludes a component whose state this environment is to get from another.
func (s *scope) awaitMove(c *project.Component, owner string) {
	s.skipped[c.Name] = fmt.Sprintf("component %s is not planned in environment %s: its state belongs to environment %s until that one approves and applies the move", c.Name, s.env.Name, owner)
	s.exclude(c, s.skipped[c.Name])
	s.awaited[c.Name] = owner
}

// move selects a component, so that this environment approves the move of its state.
func (s *scope) move(c *project.Component, root, from string) {
	s.refuseEscape(c, root, from)
	s.components[c.Name], s.moves[c.Name] = c, "["+strings.Join(envsWith(s.envs, c), ", ")+"]"
	if !c.Disabled {
		delete(s.skipped, c.Name)
	}
	s.warn(c.Name, fmt.Sprintf("the state of root %s belongs to environment %s, and the declaration now gives component %s the environments %s; approving this plan approves the move", root, from, c.Name, s.moves[c.Name]))
}

// sharesState reports whether the state's old component still has it. Then c is a copy,
// which is a conflict and not a move.
func (s *scope) sharesState(c *project.Component, old string, state stateID) bool {
	other := s.components[old]
	return other != nil && old != c.Name && slices.ContainsFunc(other.Roots(), func(root string) bool { return s.stateOf(root) == state })
}

// bindMove makes a move part of the member's plan, so that it needs an approval of its own
// even if no resource changes.
func (s *scope) bindMove(m *member) error {
	move := s.moves[m.Component.Name]
	if move == "" || m.part.Member.PlanDigest == nil {
		return nil
	}
	m.planned.Inherited = len(s.former) > 0
	m.planned.AheadBefore = s.aheadBefore[m.name]
	return m.bindTo("environment-move", move)
}

// bindTo makes something that no resource shows a change of the member's plan.
func (m *member) bindTo(purpose, text string) error {
	d, err := digest.Of(purpose, textList([]string{m.part.Member.PlanDigest.String(), text}))
	m.part.Member.PlanDigest = &d
	m.planned.Planned.NoChanges = false
	return err
}
