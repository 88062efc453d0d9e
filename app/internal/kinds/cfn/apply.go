package cfn

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
)

// Apply implements kinds.Driver. It executes a new change set, if that matches the plan.
func (driver) Apply(ctx context.Context, planned engine.Planned, sink engine.Sink) (engine.Outcome, error) {
	p, err := kinds.LoadPlan[*plan](planned)
	if err != nil {
		return engine.Outcome{}, err
	}
	c, err := connect(planned.Target, p, sink)
	if err != nil {
		return engine.Outcome{}, err
	}
	if p.Destroy {
		return c.applyDestroy(ctx, planned)
	}
	set := &changeSet{name: p.ChangeSet}
	if p.Deletes != "" { // use a temporary name: the failed stack has the real one
		set.name = newName(planPrefix)
	}
	defer c.sets.release(ctx, set)
	d, err := c.recheck(ctx, set)
	if err != nil {
		return c.notApplied(ctx, err)
	}
	return kinds.ApplyPlan(planned, func() engine.Outcome {
		switch {
		case p.Deletes != "":
			return c.recreate(ctx)
		case len(d.entries) == 0:
			return c.executor.succeeded(ctx, d.live.stack)
		}
		return c.executor.execute(ctx, set)
	})
}

// notApplied is the result of Apply after a failed check.
func (c *client) notApplied(ctx context.Context, err error) (engine.Outcome, error) {
	if errors.Is(err, errMoved) {
		return engine.Outcome{Moved: true, Error: err.Error()}, nil
	}
	return engine.Outcome{}, c.report.explain(ctx, err)
}

func (c *client) recheck(ctx context.Context, set *changeSet) (*diff, error) {
	c.report.log("Checking the plan against stack " + c.Stack)
	if err := c.discardInterrupted(ctx); err != nil {
		return nil, err
	}
	live, err := c.stacks.settled(ctx)
	if err != nil || live.version() != c.Version {
		return nil, cmp.Or(err, errMoved)
	}
	d, err := c.compare(ctx, set, live, nil)
	if err != nil {
		return nil, err
	}
	now, err := c.digestOf(d)
	if err == nil && !digest.Same(now, c.Digest) {
		err = errMoved
	}
	return d, err
}

// discardInterrupted removes this plan's change set if a crash left it unexecuted.
func (c *client) discardInterrupted(ctx context.Context) error {
	sets, err := c.stacks.changeSets(ctx)
	for _, s := range sets {
		if aws.ToString(s.ChangeSetName) == c.ChangeSet && !wasExecuted(s) {
			set := &changeSet{name: c.ChangeSet, stack: c.Stack, ownsStack: c.Version == "" || c.Deletes != ""}
			set.uploads = c.uploads.possibleUploads(set)
			c.sets.release(ctx, set)
		}
	}
	return err
}

func wasExecuted(s types.ChangeSetSummary) bool {
	return strings.HasPrefix(string(s.ExecutionStatus), "EXECUTE_")
}

// Recover implements kinds.Driver. CloudFormation continues after a crash, so it waits for the result.
func (driver) Recover(ctx context.Context, planned engine.Planned) (engine.Outcome, bool, error) {
	out, found, err := kinds.RecoverApply(planned)
	if err != nil || found && !out.Unknown {
		return out, found, err
	}
	var c *client
	p, err := kinds.ReadPlan[*plan](planned)
	if err == nil {
		c, err = connect(planned.Target, p, nil)
	}
	out.Fault = err
	switch {
	case err == nil && p.Destroy && found:
		out = c.recoverDestroy(ctx, out)
	case err == nil && !p.Destroy:
		discardErr := c.discardInterrupted(ctx)
		s, err := c.stacks.describe(ctx, c.Stack)
		if s.from(c.ChangeSet) {
			return c.executor.follow(ctx, *s.StackId), true, nil
		}
		out.Fault = c.report.explain(ctx, cmp.Or(err, discardErr))
	}
	return out, found, nil
}
