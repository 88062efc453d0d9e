package planning

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/leftovers"
	"github.com/chant-bot/chant/app/internal/source/tfscan"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// openRemovals opens a session for each removed root, so that they can run at the same time.
func (s *Session) openRemovals(ctx context.Context) (err error) {
	s.removed = map[string]*Session{}
	for name, r := range s.in.scope.removals {
		if r.err == nil && err == nil {
			s.removed[name], err = r.old.Open(ctx, s.purpose)
		}
	}
	return err
}

// owner returns the session that has a step's code, and the step as that session declares it.
func (s *Session) owner(ref StepRef) (*Session, StepRef) {
	root := ref.Member()
	r := s.in.scope.removalOf(ref)
	if r == nil || r.err != nil {
		return s, ref
	}
	old := *cmp.Or(s.removed[root], r.old)
	old.in.RunDir, old.in.Open, old.in.destroy, old.in.unapplied = s.in.RunDir, s.in.Open, root, r.unapplied
	return &old, r.step
}

// planRemoval plans the destroy of a removed root. Its inputs are not compared again, because it runs
// before the roots that it read.
func (p *planner) planRemoval(ctx context.Context, m *member, r *removal) error {
	m.planned.RemovedAt = r.old.in.Checkout.Commit
	if r.err != nil {
		return p.cannotDestroy(ctx, m.name, r.err)
	}
	session, ref := p.owner(m.StepRef)
	old, step := &planner{Session: session, outputs: session.Outputs(), present: p}, newMember(ref)
	err := old.planStep(ctx, step)
	switch unit := old.in.scope.unitOf(m.name); {
	case err != nil:
	case len(step.planned.Unknown) > 0:
		err = failure.Refusef("its input %s has no value any more; restore that output", step.planned.Unknown[0])
	case unit != nil && unit.Protected:
		err = failure.Refusef("its Terragrunt configuration sets prevent_destroy; restore the unit, and remove that setting first")
	case r.undecided && !step.planned.Planned.NoChanges:
		return p.cannotDestroy(ctx, m.name, failure.Refusef("it %s, so restore it with that field to delete %s", leftovers.NoDelete, leftovers.Some(addressesOf(step.part))))
	default:
		m.planned.Planned, m.part = step.planned.Planned, step.part
		m.notices = step.notices
		return nil
	}
	// Code that cannot be planned does not matter once the state is empty.
	if !r.destroyed {
		if stored := old.inspect(ctx, m.name).Stored; stored == nil || stored.Resources > 0 {
			return p.cannotDestroy(ctx, m.name, err)
		}
	}
	return p.destroyNothing(m)
}

func addressesOf(part changeset.Part) (addresses []string) {
	for _, e := range part.Entries {
		addresses = append(addresses, e.Address)
	}
	return addresses
}

func (p *planner) destroyNothing(m *member) error {
	m.planned.Planned = engine.Planned{NoChanges: true, Stored: &terraform.Stored{Empty: true}}
	return p.planComposition(m, "")
}

func (p *planner) cannotDestroy(ctx context.Context, root string, cause error) error {
	why := fmt.Sprintf("%s %s is removed, but its resources cannot be destroyed (%s)", p.in.scope.removals[root].noun(), root, abandonHint(p.in.Project, root))
	switch _, told := errors.AsType[*engine.Told](cause); {
	case told:
		return engine.Tell(fmt.Errorf("%s: %w", why, cause))
	case failure.ForUser(cause) != nil:
		return failure.Refusef("%s: %s", why, p.Words(ctx, cause))
	}
	return cause
}

// checkRemoval refuses to destroy what another root has taken over, and describes the removal.
func (c *stateCheck) checkRemoval(ctx context.Context, m *member, r *removal) error {
	stored := m.planned.Planned.Stored
	if stored != nil && stored.Resources == 0 {
		return nil
	}
	now, before := c.in.scope, r.old.in.scope
	location := before.roots[m.name].State
	if stored != nil && len(stored.Objects) > 0 {
		c.readObjects(ctx, slices.Sorted(maps.Keys(now.roots)))
	}
	var readers []string
	for _, name := range slices.Sorted(maps.Keys(now.roots)) {
		if place := m.planned.Planned.State; place != "" && now.roots[name].State.MayBe(location) && c.stateOf(ctx, name).State == place {
			c.notices = append(c.notices, fmt.Sprintf("root %s is removed and root %s has its state, so nothing is destroyed", m.name, name))
			return c.destroyNothing(m)
		}
		isNew := !before.hasState(now.stateOf(name))
		if isNew && c.stateOf(ctx, name).Stored == nil && now.roots[name].State.MayBe(location) {
			return c.cannotDestroy(ctx, m.name, mayBeRenamed(m.name, name))
		}
		if err := c.checkTakenOver(m, name, isNew); err != nil {
			return c.cannotDestroy(ctx, m.name, err)
		}
		if readsFrom(now.roots[name], before.roots[m.name]) {
			readers = append(readers, name)
		}
	}
	if len(readers) > 0 {
		return c.cannotDestroy(ctx, m.name, failure.Refusef("its outputs are still read by %s; remove those reads too", strings.Join(readers, ", ")))
	}
	if err := c.refuseReadElsewhere(ctx, m.name, r); err != nil {
		return c.cannotDestroy(ctx, m.name, err)
	}
	c.denyTwins(m, before)
	c.notices = append(c.notices, r.notices(c.in.Project, m.name)...)
	return nil
}

// denyTwins denies a destroy if a new root creates the same object. It can be waived, because the two may be
// in different accounts.
func (c *stateCheck) denyTwins(m *member, before *scope) {
	now, plan := c.in.scope, &m.planned.Planned
	for _, name := range slices.Sorted(maps.Keys(now.roots)) {
		if plan.Stored == nil || c.found[name].Stored == nil || before.hasState(now.stateOf(name)) {
			continue
		}
		destroyed, created := plan.Stored.Twin(c.found[name].Stored)
		if destroyed == "" {
			continue
		}
		c.deny(m, terraform.SameObjectRule, fmt.Sprintf("it destroys %s, which the new root %s creates as %s with the same arguments; move the state to %[2]s instead", destroyed, name, created))
	}
}

func readsFrom(reader, root *tfscan.Root) bool {
	return reader.Unit != nil && root.Unit != nil && slices.ContainsFunc(reader.Unit.Dependencies, func(d tfscan.Dependency) bool { return d.Dir == root.Unit.Dir }) ||
		root.State.Resolved() && slices.ContainsFunc(reader.RemoteStates, func(s *tfscan.RemoteState) bool { return slices.Contains(s.Locations, root.State) })
}
