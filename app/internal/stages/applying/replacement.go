package applying

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/engine/record"
)

// Replace is Run for a repair, which is a correction with its own op. The caller holds the lease
// and records the result. starting is called once the plan is authorised.
func Replace(ctx context.Context, st *stage.Stage, in ApplyInput, r record.Repair, held *lease.Lease, starting func(*Apply) error) (*Apply, error) {
	in.repair = &r
	rn := &runner{Stage: st, in: in, lease: held}
	if err := rn.do(ctx, rn.findTarget, rn.plan, rn.readHistory, rn.decide); err != nil {
		err = rn.discard(err)
		return rn.result(), err
	}
	a := rn.result()
	if rn.apply.endedEarly {
		return a, nil
	}
	if err := starting(a); err != nil {
		return a, err
	}
	err := rn.do(ctx, rn.execute, rn.record)
	return rn.result(), err
}

// ReplacementOf returns the request that a target carries out, or nil.
func ReplacementOf(t Target) *record.Repair { return t.correction.repair() }

// repair returns the request of a replacement, or nil. c may be nil.
func (c *Correction) repair() *record.Repair {
	if c == nil {
		return nil
	}
	return c.Repair
}

// replacementTarget returns the commit that a root has applied. Planning a newer one would also apply merges.
func (in ApplyInput) replacementTarget(ctx context.Context, st *stage.Stage) (Target, error) {
	env, err := repository.EnvOf(ctx, in.Client, in.Project, in.Env)
	root := env.Root(in.repair.Root)
	switch {
	case err != nil:
		return Target{}, err
	case root.Stop.Cause != "":
		return Target{}, repository.Refusef("%s has a merged change that is not applied: it %s. Apply or revert that change first", in.repair.Root, root.Stop)
	case root.Deployed == "":
		return Target{}, repository.Refusef("%s has not been applied to %s yet", in.repair.Root, in.Env)
	}
	in.Commit = root.Deployed
	t, err := GreenTarget(ctx, st, in)
	if refusal, ok := errors.AsType[*repository.Refusal](err); ok || t.Refusal != "" {
		why := cmp.Or(refusal, &repository.Refusal{Message: t.Refusal})
		err = repository.Refusef("the commit that %s has applied cannot be planned again (%v); finish the apply of the newest green commit first", in.repair.Root, why)
	}
	t.correction = &Correction{Repair: in.repair, roots: env.Commits()}
	t.base = t.Commit
	t.Done = false
	t.ahead = nil
	t.tried = nil
	return t, err
}

// narrow limits the plan of a replacement to the roots that have applied its commit. The others have changes of their
// own left, and read the new outputs when they apply those.
func (c *Correction) narrow(session *planning.Session, plan *planning.PlanInput) (err error) {
	if r := c.repair(); r != nil {
		plan.Only = slices.DeleteFunc(session.Scope.Members(), func(name string) bool { return c.roots.At(name) != plan.Head })
		_, err = session.Root(r.Root)
	}
	return err
}

// LeftOut returns the dependents of a replaced root that were not planned, because they are at another commit.
func LeftOut(a *Apply) (names []string) {
	for name, stop := range a.Holds.Stopped {
		if c := a.Correction; slices.Contains(stop.Upstream, c.Repair.Root) && c.roots.At(name) != a.Commit {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// addresses returns the root of a replacement, with what is still to be replaced in it. c may be nil.
func (c *Correction) addresses() map[string][]string {
	switch r := c.repair(); {
	case r == nil:
		return nil
	case r.Replaced:
		return map[string][]string{r.Root: nil}
	default:
		return map[string][]string{r.Root: r.Replace}
	}
}
