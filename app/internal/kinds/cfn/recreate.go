package cfn

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
)

// remainsPrefix starts the address of a resource that a failed creation could not roll back.
const remainsPrefix = "failed-creation/"

// planRecreation makes the apply delete a stack whose creation failed.
func (c *client) planRecreation(ctx context.Context, s stack) error {
	failed, err := c.stacks.creationFailed(ctx, s)
	if err != nil || !failed {
		return err
	}
	c.Deletes = *s.StackId
	// A reason may quote a secret that has changed since, which cannot be masked.
	op := &operation{stackID: c.Deletes, withoutReasons: len(c.Secrets) > 0 || len(c.source.noEcho()) > 0 || slices.ContainsFunc(s.Parameters, isMasked)}
	c.executor.readEvents(ctx, op)
	c.executor.readChildEvents(ctx, op)
	c.report.warn(strings.TrimSpace("The creation of stack " + c.Stack + " failed. The apply deletes that stack and creates it again. " + strings.Join(op.failures(), "; ")))
	if kept := op.leftIn(types.ResourceStatusDeleteSkipped); len(kept) > 0 {
		c.report.warn("The failed creation retained these, so they are left behind: " + strings.Join(kept, ", "))
	}
	if s.StackStatus != types.StackStatusRollbackComplete {
		live, err := c.stacks.readTree(ctx, s)
		if err != nil {
			return err
		}
		c.Remains = removalOf(live, secrecyOf(live.original), remainsPrefix, false).entries
	}
	return c.checkDeletable(s)
}

func isMasked(p types.Parameter) bool {
	return strings.HasPrefix(aws.ToString(p.ParameterValue), "****")
}

// recreate deletes the failed stack, which frees its name for the apply's change set.
func (c *client) recreate(ctx context.Context) engine.Outcome {
	if out := c.executor.deleteStack(ctx); out.Error != "" {
		deletion := out.Progress
		out.Progress.Resources = nil
		out.Progress.Rest = record.OutcomeNotStarted
		for _, e := range c.Remains {
			out.Progress.End(e.Address, deletion.ResultOf(changeset.Entry{Address: strings.TrimPrefix(e.Address, remainsPrefix), Action: e.Action}).Outcome)
		}
		return out
	}
	c.Version = ""
	set := &changeSet{name: c.ChangeSet}
	defer c.sets.release(ctx, set)
	var out engine.Outcome
	if _, err := c.recheck(ctx, set); err != nil {
		out = c.executor.notStarted(ctx, err)
	} else {
		out = c.executor.execute(ctx, set)
	}
	if out.Error != "" {
		for _, e := range c.Remains {
			out.Progress.End(e.Address, record.OutcomeApplied)
		}
	}
	return out
}
