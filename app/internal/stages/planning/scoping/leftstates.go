package scoping

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/scanning"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// findMovesOfUndeclared finds the components that take a state to another environment after its owner's root rules stopped
// declaring it. The owner still has to approve that move.
func (s *Scope) findMovesOfUndeclared(owner string, states map[string]record.LeftState) {
	if len(states) == 0 {
		return
	}
	for _, c := range s.Project.Components {
		for _, root := range c.Roots() {
			left, found := states[s.StateOf(root).Hash()]
			gained := lists.Without(EnvsWith(s.Envs, c), append([]string{owner}, left.Envs...))
			switch {
			case !found || c.Disabled || len(gained) == 0:
			case owner == s.Env.Name:
				s.move(c, root, owner)
			case slices.Contains(gained, s.Env.Name):
				s.awaitMove(c, owner)
			}
		}
	}
}

// inheritUndeclared inherits the gained states that a former environment still owned, although its root rules had stopped
// declaring them.
func (s *Scope) inheritUndeclared(ctx context.Context, snap *ledger.Snapshot, former string, gained map[scanning.StateID]*project.Component) error {
	records, err := repository.ReadStates(snap, project.LedgerPrefix(s.Project.ProjectName), former)
	for state, c := range gained {
		left, found := records.States.Left[state.Hash()]
		if found && err == nil && !s.Project.Abandons(left.Root) {
			err = s.inheritAt(ctx, snap, former, left.Commit, map[scanning.StateID]*project.Component{state: c})
		}
	}
	return err
}
