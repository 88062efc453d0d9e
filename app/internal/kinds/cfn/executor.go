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
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// executor executes a change set or deletes a stack, and follows that to its end.
type executor struct {
	*plan

	api    *cf.Client
	bundle *bundle
	source *template
	report *reporter
	stacks *stackReader
}

func (ex *executor) succeeded(ctx context.Context, s stack) engine.Outcome {
	if len(ex.bundle.byHandle) == 0 {
		return engine.Outcome{Outputs: emptyTree(s).outputs(secrecyOf(ex.source))}
	}
	outputs, err := ex.readOutputs(ctx, s)
	if err != nil {
		return ex.unobserved(ctx, err)
	}
	return engine.Outcome{Outputs: outputs}
}

func (ex *executor) execute(ctx context.Context, set *changeSet) engine.Outcome {
	ex.report.log("Executing change set " + set.name)
	nothing := run.Progress{Rest: record.OutcomeNotStarted}
	if ctx.Err() != nil {
		return engine.Outcome{Error: "the apply was cancelled before stack " + ex.Stack + " changed", Progress: nothing}
	}
	whole, cancel := detached(ctx)
	defer cancel()
	_, err := ex.api.ExecuteChangeSet(whole, &cf.ExecuteChangeSetInput{ChangeSetName: &set.id, ClientRequestToken: &set.name})
	set.executed = true
	if err != nil {
		// A retry can fail because the first attempt succeeded.
		switch s, unread := ex.stacks.describe(whole, ex.Stack); {
		case s.from(set.name):
		case unread == nil && says(err, "InvalidChangeSetStatus", "ChangeSetNotFound") && !says(err, "EXECUTE_"):
			set.executed = false
			return engine.Outcome{Moved: true, Error: errMoved.Error()}
		case unread == nil && says(err, "AccessDenied", "ValidationError", "InsufficientCapabilities"):
			set.executed = false
			return engine.Outcome{Error: ex.report.explain(whole, err).Error(), Progress: nothing}
		default:
			return ex.unobserved(whole, err)
		}
	}
	out := ex.follow(ctx, set.stackID)
	if out.Unknown && ctx.Err() != nil {
		return ex.cancel(ctx)
	}
	return out
}

func (ex *executor) unobserved(ctx context.Context, err error) engine.Outcome {
	return engine.Outcome{Unknown: true, Error: fmt.Sprintf("the result for stack %s is not known: %v. Check its events and plan again", ex.Stack, ex.report.explain(ctx, err))}
}

// follow logs the events of the executed change set until the stack settles.
func (ex *executor) follow(ctx context.Context, id string) engine.Outcome {
	var s stack
	op := &operation{stackID: id, token: ex.ChangeSet}
	err := poll(ctx, func() (done bool, err error) {
		s, err = ex.stacks.describe(ctx, id)
		ex.readEvents(ctx, op)
		// The first answers may still describe the previous operation.
		return !s.busy() && s.version() != ex.Version || s.StackStatus == types.StackStatusDeleteComplete, err
	})
	ex.readChildEvents(ctx, op)
	// A root does not report that a child's cleanup failed.
	undeleted := strings.Contains(aws.ToString(s.StackStatusReason), "could not be deleted") || len(op.leftIn(types.ResourceStatusDeleteFailed)) > 0
	switch complete := s.StackStatus == types.StackStatusCreateComplete || s.StackStatus == types.StackStatusUpdateComplete; {
	case err != nil:
		return ex.unobserved(ctx, err)
	case !complete || undeleted:
		return engine.Outcome{Error: ex.failure(s, op), Progress: progressOf(s.StackStatus, op.events)}
	case !s.from(ex.ChangeSet) && !ex.completed(ctx):
		return ex.unobserved(ctx, errors.New("another update followed this one"))
	}
	return ex.succeeded(ctx, s)
}

// completed reports whether the change set was executed successfully. It is for when the stack does not name the change
// set.
func (ex *executor) completed(ctx context.Context) bool {
	out, err := ex.api.DescribeChangeSet(ctx, &cf.DescribeChangeSetInput{ChangeSetName: &ex.ChangeSet, StackName: &ex.Stack})
	return err == nil && out.ExecutionStatus == types.ExecutionStatusExecuteComplete
}

// cancel stops this apply's update. CloudFormation cannot stop a creation.
func (ex *executor) cancel(ctx context.Context) engine.Outcome {
	ctx, cancel := detached(ctx)
	defer cancel()
	s, err := ex.stacks.describe(ctx, ex.Stack)
	if s.from(ex.ChangeSet) && s.StackStatus == types.StackStatusUpdateInProgress {
		if _, err = ex.api.CancelUpdateStack(ctx, &cf.CancelUpdateStackInput{StackName: s.StackId}); err == nil {
			return engine.Outcome{Error: "the update of stack " + ex.Stack + " was cancelled, and CloudFormation is rolling it back; plan again", Progress: run.Progress{Rest: record.OutcomeFailed}}
		}
	}
	return ex.unobserved(ctx, cmp.Or(err, errors.New("the apply was cancelled, but CloudFormation cannot stop this operation")))
}
