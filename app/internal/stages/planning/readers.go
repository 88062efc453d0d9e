package planning

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/project"
)

// findReaders lists, for each removed root, the components whose deployed code reads it or depends on it.
// commits are those of past.
func (s *Session) findReaders(ctx context.Context, past progress, commits []string) error {
	for i, commit := range commits {
		before, err := s.in.scanAt(ctx, commit)
		if err != nil {
			return err
		} else if before == nil {
			continue
		}
		old, err := s.sessionAt(ctx, before)
		if err != nil {
			return err
		}
		for _, id := range old.Identities() {
			if past.mayHaveRun(id.Name, commits, i) {
				s.addReader(old, id.Name, id.Component)
			}
		}
	}
	return nil
}

// addReader adds a member of an earlier commit to the readers of the removed roots that it needed there.
func (s *Session) addReader(old *Session, member, component string) {
	now, before := s.in.scope, old.in.scope
	for name, r := range now.removals {
		var removed string
		if r.kind != "" {
			removed = r.step.Component.Name
		} else {
			removed = before.project.Claims()[before.rootWith(name, r.old.in.scope.stateOf(name))]
		}
		if removed != "" && removed != component && old.needs(component, removed) {
			r.readers = lists.Union(r.readers, []string{s.componentNow(before.scanned, member)})
		}
	}
}

// rootWith returns the root that has a state, or else the one with a name, or "".
func (s *scanned) rootWith(name string, state stateID) string {
	for _, root := range slices.Sorted(maps.Keys(s.roots)) {
		if s.stateOf(root) == state {
			return root
		}
	}
	if s.roots[name] == nil {
		return ""
	}
	return name
}

// componentNow returns the component that applies or destroys a member of an earlier commit, or "".
func (s *Session) componentNow(before *scanned, member string) string {
	if before.roots[member] != nil {
		member = cmp.Or(s.in.scope.rootWith(member, before.stateOf(member)), member)
	}
	for name, c := range s.components {
		if slices.ContainsFunc(MembersOf(c), func(ref StepRef) bool { return ref.Member() == member }) {
			return name
		}
	}
	return ""
}

// refuseReadElsewhere refuses to destroy a root while code that another environment has deployed reads it.
// No order can be arranged there, because that environment may itself wait for this one.
func (c *stateCheck) refuseReadElsewhere(ctx context.Context, name string, r *removal) error {
	now := c.in.scope
	for _, env := range now.envs {
		if env.Name == now.env.Name || !now.onBranch(env) {
			continue
		}
		snap, err := c.in.Site.Snapshot(ctx)
		if err != nil {
			return err
		}
		records, err := repository.ReadEnv(snap, project.LedgerPrefix(c.in.Project.Member), env.Name)
		if err != nil {
			return err
		}
		for _, commit := range records.Deployments() {
			before, err := c.in.scanAt(ctx, commit)
			if err != nil {
				return err
			}
			for _, reader := range now.readersIn(before, env.Name, r.old.in.scope.roots[name]) {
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
func (s *scope) readersIn(before *scanned, env string, read *tfscan.Root) (readers []string) {
	if before == nil {
		return nil
	}
	then, declared := before.env(env)
	for _, c := range before.project.Components {
		for _, root := range c.Roots() {
			disabled := slices.ContainsFunc(s.project.Components, func(now *project.Component) bool { return now.Disabled && slices.Contains(now.Roots(), root) })
			if declared && then.Deploys(c) && !c.Disabled && !disabled && !s.project.Abandons(root) && readsFrom(before.roots[root], read) {
				readers = append(readers, root)
			}
		}
	}
	return readers
}
