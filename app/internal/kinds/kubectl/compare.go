package kubectl

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// compare returns what applying the plan's objects would change now.
func (c *client) compare(ctx context.Context, p *plan) (all []change, err error) {
	if c.server != p.Server {
		return nil, userError("the plan is for %s, but the apply credentials name %s; use one server URL in both kubeconfigs", p.Server, c.server)
	}
	if c.types == nil {
		if err := c.discover(ctx, p.Objects); err != nil {
			return nil, err
		}
	}
	declared := map[string]bool{}
	for _, o := range p.Objects {
		if err := checkServed(o, c.types); err != nil {
			return nil, err
		}
		if declared[o.address()] {
			return nil, userError("%s defines %s twice; remove one", p.Manifest, o.address())
		}
		declared[o.address()] = true
	}
	// A controller's write between the read and the dry run would look like a planned change.
	for tries, raced := 0, true; raced && tries < 3; tries++ {
		all, raced, err = c.dryRun(ctx, p, declared)
	}
	if err != nil {
		return nil, blameUpstream(err, c.types)
	}
	p.settleExpiring(all)
	if p.Delete == "never" {
		return all, nil
	}
	deletes, err := c.prunable(ctx, p, declared)
	return append(all, deletes...), err
}

func (c *client) compareInSlot(ctx context.Context, p *plan) (all []change, err error) {
	err = c.rt.Pool.Do(ctx, func() error {
		all, err = c.compare(ctx, p)
		return err
	})
	return all, err
}

func (c *client) dryRun(ctx context.Context, p *plan, declared map[string]bool) (all []change, raced bool, err error) {
	served := slices.DeleteFunc(slices.Clone(p.Objects), func(o object) bool { return c.types[o.typ()].name == "" })
	live, err := c.get(ctx, served...)
	if err != nil {
		return nil, false, err
	}
	testable, err := c.testable(p, declared, live)
	if err != nil {
		return nil, false, err
	}
	results, refused, err := c.tryApply(ctx, p.step, testable, live)
	if err != nil {
		return nil, false, err
	}
	for _, o := range p.Objects {
		before, after := live[o.address()], results[o.address()]
		ch, err := c.planObject(ctx, p, o, before, after, refused[o.address()])
		if err != nil {
			return nil, errors.Is(err, errRaced), err
		}
		ch.written = o
		ch.live = before
		raced = raced || ch.action != changeset.NoOp && !after.IsAbsent() && before.meta("resourceVersion") != after.meta("resourceVersion")
		all = append(all, ch)
	}
	return all, raced, nil
}

// testable returns the objects to send in a dry run.
func (c *client) testable(p *plan, declared map[string]bool, live map[string]object) (testable []object, err error) {
	for _, o := range p.Objects {
		needs := prerequisites(o, c.types[o.typ()])
		missing := slices.IndexFunc(needs, func(a string) bool { return declared[a] && live[a].IsAbsent() })
		switch now := live[o.address()]; {
		case now.terminating() && now.expires():
			testable = append(testable, standIn(p.labelled(o, object{})))
		case now.terminating():
			return nil, userError("%s is being deleted; plan again when it is gone", o.address())
		case p.clientSideManager(now) != "":
			return nil, userError(`%s is managed by client-side apply; add %q to the step's "takeOver"`, o.address(), p.clientSideManager(now))
		case p.dropsRollingUpdate(o, now):
			testable = append(testable, p.labelled(o, now).withStrategy(digest.ObjectOf(fields{"type": digest.StringOf("RollingUpdate")})))
		case now.IsAbsent() && missing >= 0:
			c.warn("New objects that need " + needs[missing] + " are not validated, because it does not exist yet.")
		default:
			testable = append(testable, p.labelled(o, now))
		}
	}
	return testable, nil
}

// tryApply returns the results of a dry run, and the errors of existing Jobs that it could not update.
func (c *client) tryApply(ctx context.Context, s step, objects []object, live map[string]object) (results map[string]object, refused map[string]error, err error) {
	try := func(objects ...object) (map[string]object, error) {
		return c.decode(c.apply(ctx, s, objects, "--dry-run=server", "--output=json", "--show-managed-fields"))
	}
	results, err = try(objects...)
	if len(invalidJobFields(err)) == 0 {
		return results, nil, err
	}
	refused = map[string]error{}
	for _, o := range objects {
		if live[o.address()].typ() == jobType { // try each Job alone: kubectl's errors omit the namespace
			_, refused[o.address()] = try(o)
		}
	}
	results, err = try(slices.DeleteFunc(objects, func(o object) bool { return refused[o.address()] != nil })...)
	return results, refused, err
}

// planObject turns the result of an object's dry run, or its error, into a change.
func (c *client) planObject(ctx context.Context, p *plan, o, live, dryRun object, refusal error) (change, error) {
	switch {
	case live.IsAbsent(), live.terminating():
		return newChange(p.labelled(o, object{}), object{}, object{}), nil
	case refusal != nil:
		return c.planReplacement(ctx, p.step, o, live, refusal)
	case dryRun.IsAbsent():
		return change{}, fmt.Errorf("kubectl's dry run did not return %s", o.address())
	}
	s := p.step
	from := s.handoverOf(live, dryRun)
	if from.blocksRemoval || slices.Contains(p.Inherited, o.address()) {
		s.TakeOver = slices.Concat(s.TakeOver, from.holding)
	}
	ch, err := c.planChange(ctx, s, p.labelled(o, live), live, dryRun)
	if err != nil {
		return c.planReplacement(ctx, s, o, live, err)
	}
	ch.redundant = from.redundant
	ch.inheritable = len(from.holding) > 0 && live.stack() != s.Stack
	return ch, nil
}

// prerequisites returns the addresses of the objects without which the server rejects o.
func prerequisites(o object, r resource) []string {
	namespace := o.meta("namespace")
	needs := []string{address("Namespace", "", namespace), r.crd}
	switch o.typ() {
	case "Pod":
		needs = append(needs, address("ServiceAccount", namespace, text(o.Value, "spec", "serviceAccountName")))
	case "RoleBinding" + rbacGroup, "ClusterRoleBinding" + rbacGroup:
		typ, name := text(o.Value, "roleRef", "kind")+rbacGroup, text(o.Value, "roleRef", "name")
		needs = append(needs, address(typ, namespace, name), address(typ, "", name))
	}
	return needs
}
