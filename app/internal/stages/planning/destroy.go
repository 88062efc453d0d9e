package planning

import (
	"context"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/removals"
	"github.com/chant-bot/chant/app/internal/stages/planning/scoping"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
)

// openRemovals opens a session for each removed root, so that they can be destroyed concurrently.
func (s *Session) openRemovals(ctx context.Context) (err error) {
	s.removed = map[string]*Session{}
	for name, r := range s.Scope.Removals {
		if r.Err == nil && err == nil {
			s.removed[name], err = s.earlier(r.Old).Open(ctx, s.purpose)
		}
	}
	return err
}

// owner returns the session that has a step's code, and the step as that session declares it. For a removed root, that
// is a session at an earlier commit.
func (s *Session) owner(ref stepref.Ref) (*Session, stepref.Ref) {
	root := ref.Member()
	r := s.Scope.RemovalOf(ref)
	if r == nil || r.Err != nil {
		return s, ref
	}
	opened := s.removed[root]
	if opened == nil {
		opened = s.earlier(r.Old)
	}
	old := *opened
	old.in.RunDir = s.in.RunDir
	old.in.Open = s.in.Open
	old.in.destroy = root
	old.in.unapplied = r.Unapplied
	return &old, r.Step
}

// planRemoval plans the destroy of a removed root. The apply need not check its inputs again, because it is destroyed
// before the roots that it reads are applied.
func (p *planner) planRemoval(ctx context.Context, m *member, r *scoping.Removal) error {
	m.planned.RemovedAt = r.Old.Checkout.Commit
	if r.Err != nil {
		return p.cannotDestroy(ctx, m.name, r.Err)
	}
	session, ref := p.owner(m.Ref)
	old := &planner{Session: session, outputs: session.Outputs(), current: p}
	step := newMember(ref)
	err := old.planStep(ctx, step)
	switch unit := old.Scope.UnitOf(m.name); {
	case err != nil:
	case len(step.planned.Unknown) > 0:
		err = repository.Refusef("its input %s has no value any more; restore that output", step.planned.Unknown[0])
	case unit != nil && unit.Protected:
		err = repository.Refusef("its Terragrunt configuration sets prevent_destroy; restore the unit, and remove that setting first")
	case r.Undecided && !step.planned.Planned.NoChanges:
		return p.cannotDestroy(ctx, m.name, repository.Refusef("it %s, so restore it with that field to delete %s", kinds.NoDelete, kinds.SomeNames(addressesOf(step.part))))
	default:
		m.planned.Planned = step.planned.Planned
		m.part = step.part
		m.notices = step.notices
		return nil
	}
	// The old code failed to plan. That does not matter if its state is already empty.
	if !r.Destroyed {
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
	return p.planWithoutDriver(m, "")
}

func (p *planner) cannotDestroy(ctx context.Context, root string, cause error) error {
	why := fmt.Sprintf("%s %s is removed, but its resources cannot be destroyed (%s)", p.Scope.Removals[root].Noun(), root, removals.AbandonHint(p.in.Project, root))
	switch _, told := errors.AsType[*engine.Told](cause); {
	case told:
		return engine.Tell(fmt.Errorf("%s: %w", why, cause))
	case repository.ForUser(cause) != nil:
		return repository.Refusef("%s: %s", why, p.Words(ctx, cause))
	}
	return cause
}
