package kubectl

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// execute applies the objects, waits for their rollouts, and only then prunes, because the old pods of a failed rollout
// may need what has left the manifest. It is safe to interrupt at any point.
func (c *client) execute(ctx context.Context, p *plan, all []change, releaseSlot func()) error {
	pending := c.rollouts(ctx, p, all)
	err := c.writeAll(ctx, p.step, all)
	c.logFailure(c.setMarks(ctx, p.step, p.Marked, true))
	if err != nil {
		return err
	}
	marked := slices.Clone(p.Marked)
	for _, ch := range all {
		c.logFailure(c.dropManagers(ctx, ch.object, ch.redundant))
		if ch.live.appliedBy(markManager) {
			marked = append(marked, ch.object)
		}
	}
	if len(pending) > 0 {
		releaseSlot()
	}
	if err := c.wait(ctx, p.step, pending); err != nil {
		if slices.ContainsFunc(all, func(ch change) bool { return ch.action == changeset.Delete }) {
			return userError("%w\nNothing was pruned. If an old object is in the way, delete it, or set \"wait\" to false.", err)
		}
		return err
	}
	c.logFailure(c.setMarks(ctx, p.step, marked, false))
	return c.prune(ctx, all)
}

// logFailure warns of a failed write that would only have changed field managers. The objects match the plan without it.
func (c *client) logFailure(err error) {
	if stderrOf(err) != "" {
		c.warn("Field managers were not updated: " + err.Error())
	}
}

// writeAll applies prerequisites, and then the other objects.
func (c *client) writeAll(ctx context.Context, s step, all []change) error {
	var namespaces, crds, access, rest []change
	for _, ch := range all {
		switch typ := ch.object.typ(); {
		case ch.action == changeset.Delete:
		case ch.action == changeset.NoOp && typ == jobType: // skip it: applying an expired Job would run it again
		case typ == "Namespace":
			namespaces = append(namespaces, ch)
		case typ == crdType:
			crds = append(crds, ch)
		case typ == "ServiceAccount" || typ == "Role"+rbacGroup || typ == "ClusterRole"+rbacGroup:
			access = append(access, ch)
		default:
			rest = append(rest, ch)
		}
	}
	if err := c.applyInOrder(ctx, s, slices.Concat(namespaces, crds, access)); err != nil {
		return err
	}
	if len(crds) > 0 {
		if err := c.report(c.run(ctx, objectsOf(crds), "wait", "--filename=-", "--for=condition=Established", "--timeout=2m")); err != nil {
			return err
		}
		// This refreshes kubectl's cached list of types.
		if err := c.discover(ctx, nil); err != nil {
			return err
		}
	}
	return c.applyInOrder(ctx, s, rest)
}

func objectsOf(all []change) (objects []object) {
	for _, ch := range all {
		objects = append(objects, ch.object)
	}
	return objects
}

func (c *client) applyInOrder(ctx context.Context, s step, all []change) error {
	s.TakeOver = nil // take over only in the rewrites and replacements that were planned
	next := 0
	for i, ch := range all {
		displaces := ch.startsAnew() && !ch.live.IsAbsent()
		if !displaces && ch.rewrite.IsAbsent() {
			continue
		}
		err := c.applyBatch(ctx, s, objectsOf(all[next:i]))
		switch {
		case err != nil:
		case displaces:
			err = c.makeRoom(ctx, ch.live)
			next = i
		default:
			err = c.rewrite(ctx, ch.rewrite)
			c.wrote(ch.object, outcomeOf(err))
			next = i + 1
		}
		if err != nil {
			return err
		}
	}
	return c.applyBatch(ctx, s, objectsOf(all[next:]))
}

func (c *client) applyBatch(ctx context.Context, s step, objects []object) error {
	res, err := c.apply(ctx, s, objects)
	c.track(objects, string(res.Stdout), err)
	return c.report(res, err)
}

// report logs what kubectl did, even if it then failed.
func (c *client) report(res exec.Result, err error) error {
	c.log(string(res.Stdout))
	return err
}
