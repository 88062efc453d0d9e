package cfn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	cf "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/chant-bot/chant/app/internal/kinds/planfile"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// Apply implements kinds.Driver. It executes a new change set, if that matches the plan.
func (driver) Apply(ctx context.Context, planned engine.Planned, sink engine.Sink) (engine.Outcome, error) {
	p, err := planfile.Load[*plan](planned)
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
	if p.Deletes != "" { // the failed stack still has the name
		set.name = newName(planPrefix)
	}
	defer c.release(ctx, set)
	d, err := c.recheck(ctx, set)
	if err != nil {
		return c.notApplied(ctx, err)
	}
	return planfile.Apply(planned, func() engine.Outcome {
		switch {
		case p.Deletes != "":
			return c.recreate(ctx)
		case len(d.entries) == 0:
			return c.succeeded(ctx, d.live.stack)
		}
		return c.execute(ctx, set)
	})
}

// notApplied is the result of Apply after a failed check.
func (c *client) notApplied(ctx context.Context, err error) (engine.Outcome, error) {
	if errors.Is(err, errMoved) {
		return engine.Outcome{Moved: true, Error: err.Error()}, nil
	}
	return engine.Outcome{}, c.explain(ctx, err)
}

func (c *client) succeeded(ctx context.Context, s stack) engine.Outcome {
	if len(c.bundle.byHandle) == 0 {
		return engine.Outcome{Outputs: emptyTree(s).outputs(secrecyOf(c.source))}
	}
	outputs, err := c.readOutputs(ctx, s)
	if err != nil {
		return c.unobserved(ctx, err)
	}
	return engine.Outcome{Outputs: outputs}
}

func (c *client) recheck(ctx context.Context, set *changeSet) (*diff, error) {
	c.log("Checking the plan against stack " + c.Stack)
	if err := c.discardInterrupted(ctx); err != nil {
		return nil, err
	}
	live, err := c.settled(ctx)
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
	sets, err := c.changeSets(ctx)
	for _, s := range sets {
		if aws.ToString(s.ChangeSetName) == c.ChangeSet && !wasExecuted(s) {
			set := &changeSet{name: c.ChangeSet, stack: c.Stack, ownsStack: c.Version == "" || c.Deletes != ""}
			set.uploads = c.possibleUploads(set)
			c.release(ctx, set)
		}
	}
	return err
}

func wasExecuted(s types.ChangeSetSummary) bool {
	return strings.HasPrefix(string(s.ExecutionStatus), "EXECUTE_")
}

func (c *client) execute(ctx context.Context, set *changeSet) engine.Outcome {
	c.log("Executing change set " + set.name)
	nothing := run.Progress{Rest: record.OutcomeNotStarted}
	if ctx.Err() != nil {
		return engine.Outcome{Error: "the apply was cancelled before stack " + c.Stack + " changed", Progress: nothing}
	}
	whole, cancel := detached(ctx)
	defer cancel()
	_, err := c.api.ExecuteChangeSet(whole, &cf.ExecuteChangeSetInput{ChangeSetName: &set.id, ClientRequestToken: &set.name})
	if set.executed = true; err != nil {
		// A retry can fail because the first attempt succeeded.
		switch s, unread := c.describe(whole, c.Stack); {
		case s.from(set.name):
		case unread == nil && says(err, "InvalidChangeSetStatus", "ChangeSetNotFound") && !says(err, "EXECUTE_"):
			set.executed = false
			return engine.Outcome{Moved: true, Error: errMoved.Error()}
		case unread == nil && says(err, "AccessDenied", "ValidationError", "InsufficientCapabilities"):
			set.executed = false
			return engine.Outcome{Error: c.explain(whole, err).Error(), Progress: nothing}
		default:
			return c.unobserved(whole, err)
		}
	}
	out := c.follow(ctx, set.stackID)
	if out.Unknown && ctx.Err() != nil {
		return c.cancel(ctx)
	}
	return out
}

func (c *client) unobserved(ctx context.Context, err error) engine.Outcome {
	return engine.Outcome{Unknown: true, Error: fmt.Sprintf("the result for stack %s is not known: %v. Check its events and plan again", c.Stack, c.explain(ctx, err))}
}

// follow logs the events of the executed change set until the stack settles.
func (c *client) follow(ctx context.Context, id string) engine.Outcome {
	var s stack
	op := &operation{stackID: id, token: c.ChangeSet}
	err := poll(ctx, func() (done bool, err error) {
		s, err = c.describe(ctx, id)
		c.readEvents(ctx, op)
		// The first answers may still describe the previous operation.
		return !s.busy() && s.version() != c.Version || s.StackStatus == types.StackStatusDeleteComplete, err
	})
	c.readChildEvents(ctx, op)
	// A root does not report that a child's cleanup failed.
	undeleted := strings.Contains(aws.ToString(s.StackStatusReason), "could not be deleted") || len(op.leftIn(types.ResourceStatusDeleteFailed)) > 0
	switch complete := s.StackStatus == types.StackStatusCreateComplete || s.StackStatus == types.StackStatusUpdateComplete; {
	case err != nil:
		return c.unobserved(ctx, err)
	case !complete || undeleted:
		return engine.Outcome{Error: c.failure(s, op), Progress: progressOf(s.StackStatus, op.events)}
	case !s.from(c.ChangeSet) && !c.completed(ctx):
		return c.unobserved(ctx, errors.New("another update followed this one"))
	}
	return c.succeeded(ctx, s)
}

// completed asks the change set itself, for when the stack does not name it.
func (c *client) completed(ctx context.Context) bool {
	out, err := c.api.DescribeChangeSet(ctx, &cf.DescribeChangeSetInput{ChangeSetName: &c.ChangeSet, StackName: &c.Stack})
	return err == nil && out.ExecutionStatus == types.ExecutionStatusExecuteComplete
}

// cancel stops this apply's update. CloudFormation cannot stop a creation.
func (c *client) cancel(ctx context.Context) engine.Outcome {
	ctx, cancel := detached(ctx)
	defer cancel()
	s, err := c.describe(ctx, c.Stack)
	if s.from(c.ChangeSet) && s.StackStatus == types.StackStatusUpdateInProgress {
		if _, err = c.api.CancelUpdateStack(ctx, &cf.CancelUpdateStackInput{StackName: s.StackId}); err == nil {
			return engine.Outcome{Error: "the update of stack " + c.Stack + " was cancelled, and CloudFormation is rolling it back; plan again", Progress: run.Progress{Rest: record.OutcomeFailed}}
		}
	}
	return c.unobserved(ctx, cmp.Or(err, errors.New("the apply was cancelled, but CloudFormation cannot stop this operation")))
}

// Recover implements kinds.Driver. CloudFormation continues after a crash, so it waits for the result.
func (driver) Recover(ctx context.Context, planned engine.Planned) (engine.Outcome, bool, error) {
	out, found, err := planfile.Recover(planned)
	if err != nil || found && !out.Unknown {
		return out, found, err
	}
	var c *client
	p, err := planfile.Read[*plan](planned)
	if err == nil {
		c, err = connect(planned.Target, p, nil)
	}
	out.Fault = err
	switch {
	case err == nil && p.Destroy && found:
		out = c.recoverDestroy(ctx, out)
	case err == nil && !p.Destroy:
		discardErr := c.discardInterrupted(ctx)
		s, err := c.describe(ctx, c.Stack)
		if s.from(c.ChangeSet) {
			return c.follow(ctx, *s.StackId), true, nil
		}
		out.Fault = c.explain(ctx, cmp.Or(err, discardErr))
	}
	return out, found, nil
}
