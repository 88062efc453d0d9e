package planning

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// AwaitedStates returns, by hash, each state that the declaration gives to the environment. The value is the
// environment that has yet to apply its move, or "".
func AwaitedStates(s *Session) map[string]string {
	scope := s.in.scope
	states := map[string]string{}
	for state, c := range scope.statesIn(scope.env) {
		states[state.hash()] = scope.awaited[c.Name]
	}
	return states
}

// withoutAwaited leaves out the components whose state an environment has never received. It applies the commit of a
// move without waiting for the former owner, so that commit alone does not make it the owner.
func (s *scope) withoutAwaited(ctx context.Context, in PlanInput, snap *ledger.Snapshot, env string, before *scanned, components []*project.Component) ([]*project.Component, error) {
	records, err := repository.ReadStates(snap, project.LedgerPrefix(in.Project.Member), env)
	if err != nil {
		return nil, err
	}
	received := slices.Clone(components)
	for _, c := range components {
		for _, root := range c.Roots() {
			state := s.stateOf(root)
			former := records.States.Awaited[state.hash()]
			if former == "" || !before.gives(env, state) {
				continue
			}
			has, err := in.stillHas(ctx, snap, former, root, state)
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

// stillHas reports whether a state is an environment's at the commit that it last applied for a root.
func (in PlanInput) stillHas(ctx context.Context, snap *ledger.Snapshot, env, root string, state stateID) (has bool, _ error) {
	if !slices.ContainsFunc(in.Envs, func(e project.Env) bool { return e.Name == env }) {
		return false, nil
	}
	records, err := repository.ReadDeployed(snap, project.LedgerPrefix(in.Project.Member), env)
	if err != nil {
		return false, err
	}
	commit, _, err := in.sinceApplied(ctx, snap, env, records.Commits().At(root))
	if err != nil {
		return false, err
	}
	err = in.withCommit(ctx, commit, func(then *scanned) error {
		has = then != nil && then.gives(env, state)
		return nil
	})
	return has, err
}

// gives reports whether the checkout's declaration gives a state to an environment.
func (s *scanned) gives(name string, state stateID) bool {
	env, declared := s.env(name)
	return declared && s.statesIn(env)[state] != nil
}
