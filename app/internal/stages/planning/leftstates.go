package planning

import (
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/rules/rootstate"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// LeftStates returns the states that the rules have left out since the environment's last apply, by hash.
func LeftStates(s *Session) map[string]record.LeftState { return s.in.scope.left }

// movesOfLeft finds the components that give a left-out state of an environment to another one.
func (s *scope) movesOfLeft(owner string, states map[string]record.LeftState) {
	if len(states) == 0 {
		return
	}
	for _, c := range s.project.Components {
		for _, root := range c.Roots() {
			left, found := states[s.stateOf(root).hash()]
			gained := lists.Without(envsWith(s.envs, c), append([]string{owner}, left.Envs...))
			switch {
			case !found || c.Disabled || len(gained) == 0:
			case owner == s.env.Name:
				s.move(c, root, owner)
			case slices.Contains(gained, s.env.Name):
				s.awaitMove(c, owner)
			}
		}
	}
}

// inheritLeft handles the gained states that an environment had left out before it was deleted.
func (s *scope) inheritLeft(ctx context.Context, in PlanInput, snap *ledger.Snapshot, former string, gained map[stateID]*project.Component) error {
	records, err := repository.ReadStates(snap, project.LedgerPrefix(in.Project.Member), former)
	for state, c := range gained {
		left, found := records.States.Left[state.hash()]
		if found && err == nil && !s.project.Abandons(left.Root) {
			err = s.inheritAt(ctx, in, snap, former, left.Commit, map[stateID]*project.Component{state: c})
		}
	}
	return err
}

// LeftOutByFiles is LeftOut for a merge whose approved plan is not stored. It names a new root by its directory.
func LeftOutByFiles(ctx context.Context, s *Session, m record.Merge, since string) ([]string, error) {
	in := s.in
	before, err := in.scanIf(ctx, since, in.scope.declares)
	if before == nil {
		return nil, err
	}
	files, err := in.Site.Clone.ChangedFiles(ctx, m.Base, m.Commit)
	if err != nil {
		return nil, err
	}
	touched := slices.DeleteFunc(in.scope.dropped(before), func(name string) bool {
		return !before.roots[name].Inputs.Touched(files) || !in.Env.Deploys(before.componentOf(name))
	})
	left, err := LeftOut(ctx, s, m, since, touched)
	if err != nil || !before.project.HasRootRules() || slices.ContainsFunc(files, project.IsDeclaration) { // it may exclude what it adds
		return left, err
	}
	known := before.accountsFor()
	used := in.scope.usedDirs()
	added, err := in.scope.deployable(files, func(dir string) bool { return used[dir] || known(dir) })
	return append(left, added...), err
}

// LeftOut returns those of some roots that a merge changes, and that the rules have left out since a commit of the branch.
func LeftOut(ctx context.Context, s *Session, m record.Merge, since string, roots []string) (left []string, _ error) {
	in := s.in
	roots = lists.Without(roots, slices.Collect(maps.Keys(in.Project.Roots)))
	if len(roots) == 0 {
		return nil, nil
	}
	before, err := in.scanIf(ctx, since, in.scope.declares)
	if before == nil {
		return nil, err
	}
	files, err := in.Site.Clone.ChangedFiles(ctx, m.Base, m.Commit)
	if err != nil {
		return nil, err
	}
	isOwn := func(name string) bool { // a plan also has the changes of earlier merges
		return slices.Contains(roots, name) && (slices.Contains(m.Changed, name) || before.roots[name].Inputs.Touched(files) || slices.ContainsFunc(files, before.declares))
	}
	dropped, err := in.droppedSince(ctx, since, isOwn)
	for _, t := range dropped {
		if t.left {
			left = append(left, t.names[0])
		}
	}
	added := lists.Without(roots, slices.Concat(m.Changed, slices.Collect(maps.Keys(before.roots))))
	if err != nil || len(added) == 0 {
		return left, err
	}
	// No commit of the branch has declared these, so only their files tell them from renamed ones.
	used := in.scope.usedDirs()
	unused, err := in.scope.deployable(files, func(dir string) bool { return used[dir] })
	if len(unused) > 0 {
		left = append(left, added...)
	}
	return left, err
}

// RefuseLeftOut refuses to pass a merge whose roots the rules have lost, unless the project excludes them.
func RefuseLeftOut(ctx context.Context, s *Session, m record.Merge) error {
	files, err := s.in.Site.Clone.ChangedFiles(ctx, m.Base, m.Commit)
	if err != nil {
		return err
	}
	dirs, err := s.in.scope.undeclared(s.in.scope.withLeftDirs(files))
	if err != nil || len(dirs) == 0 {
		return err
	}
	return failure.Refusef("an edit of the rules has left out a root that %s changes: %s", rootstate.MergeName(m), s.in.scope.undeclaredMessage(dirs))
}
