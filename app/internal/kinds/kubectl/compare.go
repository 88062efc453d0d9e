package kubectl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// compare returns what applying the plan's objects would change now.
func (c *client) compare(ctx context.Context, p *plan) ([]change, error) {
	if c.server != p.Server {
		return nil, userError("the plan is for %s, but the apply credentials name %s; use one server URL in both kubeconfigs", p.Server, c.server)
	}
	types, err := c.discover(ctx, p.Objects)
	if err != nil {
		return nil, err
	}
	declared := map[string]bool{}
	for i, o := range p.Objects {
		var namespace digest.Value
		if types[o.typ()].namespaced {
			namespace = digest.StringOf(cmp.Or(o.meta("namespace"), c.namespace))
		}
		o = o.withMeta(fields{"namespace": namespace})
		if declared[o.address()] {
			return nil, userError("%s defines %s twice; remove one", p.Manifest, o.address())
		}
		p.Objects[i], declared[o.address()] = o, true
	}
	var all []change
	// A controller's write between the read and the dry run would look like a planned change.
	for tries, raced := 0, true; raced && tries < 3; tries++ {
		all, raced, err = c.dryRun(ctx, p, types, declared)
	}
	if err != nil || p.Delete == "never" {
		return all, err
	}
	deletes, err := c.prunable(ctx, p, types, declared)
	return append(all, deletes...), err
}

func (c *client) dryRun(ctx context.Context, p *plan, types map[string]resource, declared map[string]bool) (all []change, raced bool, err error) {
	served := slices.DeleteFunc(slices.Clone(p.Objects), func(o object) bool { return types[o.typ()].name == "" })
	live, err := c.decode(c.run(ctx, served, "get", "--filename=-", "--ignore-not-found", "--output=json", "--show-managed-fields"))
	if err != nil {
		return nil, false, err
	}
	var testable []object
	for _, o := range p.Objects {
		needs := prerequisites(o, types[o.typ()])
		missing := slices.IndexFunc(needs, func(a string) bool { return declared[a] && live[a].IsAbsent() })
		switch now := live[o.address()]; {
		case now.meta("deletionTimestamp") != "":
			return nil, false, userError("%s is being deleted; plan again when it is gone", o.address())
		case p.clientSideManager(now) != "":
			return nil, false, userError(`%s is managed by client-side apply; add %q to the step's "takeOver"`, o.address(), p.clientSideManager(now))
		case p.dropsRollingUpdate(o, now):
			testable = append(testable, p.labelled(o, now).withStrategy(digest.ObjectOf(fields{"type": digest.StringOf("RollingUpdate")})))
		case now.IsAbsent() && missing >= 0:
			c.warn("New objects that need " + needs[missing] + " are not validated, because it does not exist yet.")
		default:
			testable = append(testable, p.labelled(o, now))
		}
	}
	results, err := c.decode(c.apply(ctx, p.step, testable, "--dry-run=server", "--output=json", "--show-managed-fields"))
	if err != nil {
		return nil, false, err
	}
	for _, o := range p.Objects {
		before, after := live[o.address()], results[o.address()]
		if !before.IsAbsent() && after.IsAbsent() {
			return nil, false, fmt.Errorf("kubectl's dry run did not return %s", o.address())
		}
		ch, err := c.planChange(ctx, p.step, p.labelled(o, before), before, after)
		if err != nil {
			return nil, errors.Is(err, errRaced), err
		}
		raced = raced || ch.action != changeset.NoOp && before.meta("resourceVersion") != after.meta("resourceVersion")
		all = append(all, ch)
	}
	return all, raced, nil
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
