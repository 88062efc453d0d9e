package scoping

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// AwaitedStates returns the states that the declaration gives to the environment, by hash. The value is the environment
// that still owns the state, until that one has approved and applied the move. Otherwise it is "".
func (s *Scope) AwaitedStates() map[string]string {
	states := map[string]string{}
	for state, c := range s.StatesIn(s.Env) {
		states[state.Hash()] = s.awaited[c.Name]
	}
	return states
}

// withoutAwaited omits the components whose state another environment has yet to hand over to env. Applying the commit
// that moves a state does not make env its owner until the former owner has approved the move.
func (s *Scope) withoutAwaited(ctx context.Context, snap *ledger.Snapshot, env string, before *scanning.Scan, components []*project.Component) ([]*project.Component, error) {
	records, err := repository.ReadStates(snap, project.LedgerPrefix(s.Project.ProjectName), env)
	if err != nil {
		return nil, err
	}
	received := slices.Clone(components)
	for _, c := range components {
		for _, root := range c.Roots() {
			state := s.StateOf(root)
			former := records.States.Awaited[state.Hash()]
			if former == "" || !before.GivesState(env, state) {
				continue
			}
			has, err := s.stillHas(ctx, snap, former, root, state)
			if err != nil {
				return nil, err
			}
			if has {
				received = slices.DeleteFunc(received, func(other *project.Component) bool { return other == c })
			}
		}
	}
	return received, nil
}

// stillHas reports whether an environment owned a state at the commit that it last applied for a root.
func (s *Scope) stillHas(ctx context.Context, snap *ledger.Snapshot, env, root string, state scanning.StateID) (has bool, _ error) {
	if !slices.ContainsFunc(s.Envs, func(e project.Env) bool { return e.Name == env }) {
		return false, nil
	}
	records, err := repository.ReadDeployed(snap, project.LedgerPrefix(s.Project.ProjectName), env)
	if err != nil {
		return false, err
	}
	commit, _, err := s.History.SinceApplied(ctx, snap, env, records.Commits().At(root))
	if err != nil {
		return false, err
	}
	err = s.Scanner.WithCommit(ctx, commit, func(then *scanning.Scan) error {
		has = then != nil && then.GivesState(env, state)
		return nil
	})
	return has, err
}
