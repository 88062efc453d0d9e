package planning

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/runctl"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning/stepref"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/project"
)

// Root returns the step that applies a Terraform root in the session's environment.
func (s *Session) Root(name string) (stepref.Ref, error) {
	if c := s.components[s.in.Project.Claims()[name]]; c != nil && !c.Disabled {
		for _, ref := range stepref.Members(c) {
			if ref.Step().RootOf() == name {
				return ref, nil
			}
		}
	}
	return stepref.Ref{}, repository.Refusef("%s has no Terraform root %s at its applied commit %s; apply the root first", s.in.Env.Name, name, project.Short(s.in.Head))
}

// checkReplaced refuses a plan that does not replace a requested address, because Terraform ignores an unknown one. A
// create counts too, since an earlier attempt may have destroyed the resource.
func checkReplaced(part changeset.Part, addresses []string) error {
	for _, address := range addresses {
		if !slices.ContainsFunc(part.Entries, func(e changeset.Entry) bool {
			creates := e.Action == changeset.Replace || e.Action == changeset.Create
			return creates && e.Address == address
		}) {
			return repository.Refusef("root %s has no resource instance %s; give the full address, with its module and its index or key", part.Member.Member, address)
		}
	}
	return nil
}

// ReleaseLock releases the state lock of a root. The session must be open for applying.
func (s *Session) ReleaseLock(ctx context.Context, root stepref.Ref, id string) error {
	if s.driver == nil {
		return repository.Refusef("the driver of root %s cannot release state locks", root.Member())
	}
	_, target, done, err := s.bind(ctx, root, nil)
	defer done()
	if err != nil {
		return err
	}
	ctx, step := runctl.Begin(ctx, runctl.Plan, root.Member())
	err = s.driver.ReleaseLock(ctx, target, id)
	if interrupted := step.End(); err != nil {
		return cmp.Or(interrupted, err)
	}
	return nil
}
