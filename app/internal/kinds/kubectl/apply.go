package kubectl

import (
	"context"
	"errors"
	"slices"

	"github.com/chant-bot/chant/app/internal/kinds/planfile"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/record"
)

// Apply implements kinds.Driver.
func (d driver) Apply(ctx context.Context, planned engine.Planned, sink engine.Sink) (out engine.Outcome, err error) {
	p, err := planfile.Load[*plan](planned)
	if err != nil {
		return out, err
	}
	err = d.connect(ctx, planned.Target, p, sink, func(c *client) error {
		c.log("Checking the plan against " + c.server)
		all, moved, err := c.recheck(ctx, p)
		if moved {
			out = engine.Outcome{Moved: true, Error: "the cluster changed after " + planned.Target.Member + " was planned, so nothing was applied; plan again"}
		}
		if moved || err != nil {
			return err
		}
		out, err = planfile.Apply(planned, func() engine.Outcome {
			c.progress.Rest = record.OutcomeNotStarted
			ended := outcome(ctx, p.masked(c.execute(ctx, p, all)))
			if ctx.Err() != nil {
				c.progress.LoseProcess()
			}
			ended.Progress = c.progress
			return ended
		})
		return err
	})
	return out, p.masked(err)
}

// recheck plans again and reports whether the result differs from the saved plan.
func (c *client) recheck(ctx context.Context, p *plan) (all []change, moved bool, err error) {
	all, err = c.compare(ctx, p)
	if errors.Is(err, errConflict) { // the plan had none
		c.log(err.Error())
		return nil, true, nil
	}
	if err != nil {
		return nil, false, err
	}
	now, err := digestOf(p, all)
	return all, err == nil && !digest.Same(now, p.Digest), err
}

func outcome(ctx context.Context, err error) engine.Outcome {
	const partial = "Some objects may have been applied; plan again."
	var told *engine.Told
	switch {
	case err == nil:
		return engine.Outcome{}
	case ctx.Err() != nil:
		return engine.Outcome{Error: "kubectl was interrupted. " + partial, Fault: err}
	case errors.As(err, &told):
		return engine.Outcome{Error: err.Error() + "\n" + partial}
	}
	return engine.Outcome{Error: "kubectl could not be run. " + partial, Fault: err}
}

// execute applies prerequisites, then the other objects, then deletes. Each write is atomic,
// so it is safe to interrupt at any point.
func (c *client) execute(ctx context.Context, p *plan, all []change) error {
	var namespaces, crds, access, rest, deletes []object
	rewrites := map[string]object{}
	for _, ch := range all {
		rewrites[ch.object.address()] = ch.rewrite
		switch o, typ := ch.object, ch.object.typ(); {
		case ch.action == changeset.Delete:
			deletes = append(deletes, o)
		case typ == "Namespace":
			namespaces = append(namespaces, o)
		case typ == crdType:
			crds = append(crds, o)
		case typ == "ServiceAccount" || typ == "Role"+rbacGroup || typ == "ClusterRole"+rbacGroup:
			access = append(access, o)
		default:
			rest = append(rest, o)
		}
	}
	if err := c.applyInOrder(ctx, p.step, slices.Concat(namespaces, crds, access), rewrites); err != nil {
		return err
	}
	if len(crds) > 0 {
		if err := c.report(c.run(ctx, crds, "wait", "--filename=-", "--for=condition=Established", "--timeout=2m")); err != nil {
			return err
		}
		// This refreshes kubectl's cached list of types.
		if _, err := c.discover(ctx, rest); err != nil {
			return err
		}
	}
	if err := c.applyInOrder(ctx, p.step, rest, rewrites); err != nil || len(deletes) == 0 {
		return err
	}
	res, err := c.run(ctx, deletes, "delete", "--filename=-", "--ignore-not-found", "--wait=false")
	c.track(deletes, string(res.Stdout), err)
	return c.report(res, err)
}

func (c *client) applyInOrder(ctx context.Context, s step, objects []object, rewrites map[string]object) error {
	s.TakeOver = nil // the rewrites are the only takeovers that the plan listed
	next := 0
	for i, o := range objects {
		if whole := rewrites[o.address()]; !whole.IsAbsent() {
			if err := c.applyBatch(ctx, s, objects[next:i]); err != nil {
				return err
			}
			err := c.rewrite(ctx, whole)
			c.track([]object{o}, "", err)
			if err != nil {
				return err
			}
			next = i + 1
		}
	}
	return c.applyBatch(ctx, s, objects[next:])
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

// Recover implements kinds.Driver. An interrupted apply succeeded if nothing is left to change.
func (d driver) Recover(ctx context.Context, planned engine.Planned) (engine.Outcome, bool, error) {
	out, found, err := planfile.Recover(planned)
	if err != nil || !out.Unknown {
		return out, found, err
	}
	p, err := planfile.Read[*plan](planned)
	if err == nil {
		err = p.masked(d.connect(ctx, planned.Target, p, nil, func(c *client) error {
			all, err := c.compare(ctx, p)
			if err == nil && unchanged(all) {
				out = engine.Outcome{}
			} else if err == nil {
				out.Progress = progressBefore(all)
			}
			return err
		}))
	}
	out.Fault = err
	return out, true, nil
}
