package kubectl

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/record"
)

// Apply implements kinds.Driver.
func (d driver) Apply(ctx context.Context, planned engine.Planned, sink engine.Sink) (out engine.Outcome, err error) {
	p, err := kinds.LoadPlan[*plan](planned)
	if err != nil {
		return out, err
	}
	err = d.connect(planned.Target, p, sink, func(c *client) error {
		release, err := takeSlot(ctx, c.rt.Pool)
		if err != nil {
			return err
		}
		defer release()
		c.log("Checking the plan against " + c.server)
		all, moved, err := c.recheck(ctx, p)
		if moved {
			out = engine.Outcome{Moved: true, Error: "the cluster changed after " + planned.Target.Member + " was planned, so nothing was applied; plan again"}
		}
		if moved || err != nil {
			return err
		}
		out, err = kinds.ApplyPlan(planned, func() engine.Outcome {
			c.progress.Rest = record.OutcomeNotStarted
			ended := outcome(ctx, p.masked(c.execute(ctx, p, all, release)))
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

// takeSlot holds a slot of the pool until release is first called.
func takeSlot(ctx context.Context, pool *exec.Pool) (release func(), err error) {
	ctx, release = context.WithCancel(ctx)
	taken := make(chan error, 2)
	go func() {
		taken <- pool.Do(ctx, func() error {
			taken <- nil
			<-ctx.Done()
			return nil
		})
	}()
	return release, <-taken
}

// recheck plans again and reports whether the result differs from the saved plan.
func (c *client) recheck(ctx context.Context, p *plan) (all []change, moved bool, err error) {
	all, err = c.compare(ctx, p)
	if errors.Is(err, errConflict) { // a conflict that the saved plan did not have
		c.log(err.Error())
		return nil, true, nil
	}
	if err != nil {
		return nil, false, err
	}
	all = p.withExpired(all)
	now, err := digestOf(p, all)
	return all, err == nil && !digest.Same(now, p.Digest), err
}

func outcome(ctx context.Context, err error) engine.Outcome {
	const partial = "Some objects may have been applied; plan again."
	var told *engine.Told
	switch {
	case err == nil:
		return engine.Outcome{}
	case errors.Is(err, errNotReady):
		return engine.Outcome{Error: err.Error()}
	case ctx.Err() != nil:
		return engine.Outcome{Error: "kubectl was interrupted. " + partial, Fault: err}
	case errors.As(err, &told):
		return engine.Outcome{Error: err.Error() + "\n" + partial}
	}
	return engine.Outcome{Error: "kubectl could not be run. " + partial, Fault: err}
}

// Recover implements kinds.Driver. An interrupted apply succeeded if nothing is left to change or to wait for.
func (d driver) Recover(ctx context.Context, planned engine.Planned) (engine.Outcome, bool, error) {
	out, found, err := kinds.RecoverApply(planned)
	if err != nil || !out.Unknown {
		return out, found, err
	}
	p, err := kinds.ReadPlan[*plan](planned)
	if err == nil {
		err = p.masked(d.connect(planned.Target, p, nil, func(c *client) error {
			all, err := c.compareInSlot(ctx, p)
			if err == nil {
				out = p.recovered(out, all)
			}
			return err
		}))
	}
	out.Fault = err
	return out, true, nil
}

func (p *plan) recovered(unknown engine.Outcome, left []change) engine.Outcome {
	unknown.Progress = progressBefore(left)
	if !unchanged(left) {
		return unknown
	}
	for _, ch := range left {
		if _, awaited := p.Awaited[ch.object.address()]; awaited && !readinessOf(ch.live).ready {
			unknown.Error = exec.Mask("the wait for "+ch.object.address()+" was interrupted, and it is not ready; apply again", p.Upstream)
			return unknown
		}
	}
	return engine.Outcome{}
}
