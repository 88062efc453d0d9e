package cfn

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	cf "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/awsenv"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// Declared implements kinds.Lister. CloudFormation itself deletes what leaves a template.
func (driver) Declared(_ context.Context, t engine.Target) ([]kinds.Resource, error) {
	s, err := stepOf(t)
	if err != nil {
		return nil, err
	}
	return []kinds.Resource{{ID: claimOn(awsenv.Parse(t.Credentials).Region(s.Region), s.Stack), Address: stackAddress(s.Stack)}}, nil
}

// claimOn returns the kinds.Resource ID of a stack. It omits the account, because the steps that are compared are read
// with the same credentials.
func claimOn(region, stack string) string { return "cloudformation " + region + " " + stack }

func stackAddress(name string) string { return "stack/" + name }

func (c *client) planDestroy(ctx context.Context, t engine.Target) (engine.Planned, error) {
	c.report.log("Planning the deletion of stack " + c.Stack)
	live, err := c.stacks.settled(ctx)
	if err != nil {
		return engine.Planned{}, err
	}
	c.Version = live.version()
	d := newDiff(&changeSet{}, emptyTree(live), c.source)
	d.where = live.where()
	d.where.Region = c.vars.Region(c.Region)
	if prunes, _ := kinds.Prunes(t.Input); !prunes || !live.deployed() {
		return c.save(t, d)
	}
	claims, err := kinds.Claims(ctx, t)
	if err == nil && claims[claimOn(d.where.Region, c.Stack)] == "" {
		err = c.listDeletions(ctx, d, claims)
	}
	if err != nil {
		return engine.Planned{}, err
	}
	return c.save(t, d)
}

func (c *client) listDeletions(ctx context.Context, d *diff, claims map[string]string) error {
	if err := c.checkDeletable(d.live.stack); err != nil {
		return err
	}
	live, err := c.stacks.readTree(ctx, d.live.stack)
	if err != nil {
		return err
	}
	if !strings.Contains(aws.ToString(live.ChangeSetId), "/"+applyPrefix) && live.StackStatus != types.StackStatusDeleteFailed {
		c.report.warn("The last update of stack " + c.Stack + " was not chant's. Check that nothing else manages it.")
	}
	c.Deletes = *live.StackId
	c.Versions = live.versions()
	r := removalOf(live, secrecyOf(live.original), "", false)
	d.entries = r.entries
	d.entries = append(d.entries, changeset.Entry{
		Address: stackAddress(c.Stack), Name: c.Stack, Type: stackType, ID: c.Deletes, Action: changeset.Delete, Disruption: destroys,
	})
	d.moves = keysOf(live.outputs(secrecyOf(live.original)), nil)
	c.compareRole(d)
	uses, err := c.stacks.outsideImports(ctx, r)
	for _, use := range uses {
		if member := claims[claimOn(d.where.Region, use.stack)]; member != "" {
			return userError("stack %s cannot be deleted, because %s; remove that import in a separate change first, or remove step %s too", c.Stack, use, member)
		}
		c.report.warn(fmt.Sprintf("Stack %s cannot be deleted while %s. The apply fails unless that stack is deleted first.", c.Stack, use))
	}
	return err
}

func (c *client) checkDeletable(s stack) error {
	switch {
	case aws.ToString(s.ParentId) != "":
		return userError("stack %s is nested in %s, so this step cannot delete it; remove it from that stack's template", c.Stack, nameIn(*s.ParentId))
	case aws.ToBool(s.EnableTerminationProtection):
		return userError("stack %s has termination protection; to delete it, run `aws cloudformation update-termination-protection "+
			"--no-enable-termination-protection --stack-name %[1]s --region %s` and plan again", c.Stack, c.vars.Region(c.Region))
	}
	return nil
}

// importUse is one stack's import of one export.
type importUse struct{ stack, export string }

func (u importUse) String() string { return "stack " + u.stack + " imports " + u.export }

func (c *client) applyDestroy(ctx context.Context, planned engine.Planned) (engine.Outcome, error) {
	if c.Deletes == "" {
		return kinds.ApplyPlan(planned, func() engine.Outcome { return engine.Outcome{} })
	}
	if err := c.recheckDestroy(ctx); err != nil {
		return c.notApplied(ctx, err)
	}
	return kinds.ApplyPlan(planned, func() engine.Outcome { return c.executor.deleteStack(ctx) })
}

func (c *client) recheckDestroy(ctx context.Context) error {
	c.report.log("Checking the plan against stack " + c.Stack)
	s, err := c.stacks.settled(ctx)
	if err != nil {
		return err
	}
	live, err := c.stacks.readTree(ctx, s)
	if err != nil {
		return err
	}
	if live.versions() != c.Versions {
		return errMoved
	}
	uses, err := c.stacks.outsideImports(ctx, removalOf(live, secrecyOf(live.original), "", false))
	if err != nil {
		return err
	}
	if len(uses) > 0 {
		return userError("stack %s was not deleted, because %s; remove that import or that stack, and apply again", c.Stack, uses[0])
	}
	return c.checkDeletable(s)
}

// deleteToken marks the events of this plan's deletion.
func (ex *executor) deleteToken() string { return ex.ChangeSet + "-delete" }

// deleteStack deletes the stack ex.Deletes. The request takes no precondition, so it checks just before that the stack is
// unchanged.
func (ex *executor) deleteStack(ctx context.Context) engine.Outcome {
	ex.report.log("Deleting stack " + ex.Stack)
	s, err := ex.stacks.describe(ctx, ex.Deletes)
	if err == nil && s.version() != ex.Version {
		err = errMoved
	}
	if err != nil {
		return ex.notStarted(ctx, err)
	}
	whole, cancel := detached(ctx)
	defer cancel()
	_, err = ex.api.DeleteStack(whole, &cf.DeleteStackInput{StackName: &ex.Deletes, ClientRequestToken: aws.String(ex.deleteToken()), RoleARN: ex.role()})
	switch {
	case says(err, "AccessDenied", "ValidationError"):
		return ex.notStarted(whole, err)
	case err != nil && !says(err, "TokenAlreadyExists"):
		return ex.unobserved(whole, err)
	}
	return ex.followDeletion(ctx)
}

func (ex *executor) notStarted(ctx context.Context, err error) engine.Outcome {
	return engine.Outcome{Moved: errors.Is(err, errMoved), Error: ex.report.explain(ctx, err).Error(), Progress: run.Progress{Rest: record.OutcomeNotStarted}}
}

// followDeletion waits for the deletion. A failed one can return the stack to its earlier status, which the first polls
// may also show. Events tell the two apart, and without events it stops after a fixed number of polls.
func (ex *executor) followDeletion(ctx context.Context) engine.Outcome {
	var s stack
	op := &operation{stackID: ex.Deletes, token: ex.deleteToken()}
	patience := 16
	err := poll(ctx, func() (done bool, err error) {
		ex.readEvents(ctx, op)
		s, err = ex.stacks.describe(ctx, ex.Deletes)
		patience--
		return !s.busy() && (s.version() != ex.Version || op.ended() || patience <= 0), err
	})
	if err != nil {
		return ex.unobserved(ctx, err)
	}
	ex.readEvents(ctx, op)
	if !s.deployed() {
		return engine.Outcome{}
	}
	ex.readChildEvents(ctx, op)
	return engine.Outcome{Error: ex.failure(s, op) + "\nRemove the cause, and apply again to delete the rest.", Progress: progressOfDeletion(ex.Stack, op.events)}
}

// recoverDestroy returns the outcome of an interrupted deletion, or unknown if it may not have been requested.
func (c *client) recoverDestroy(ctx context.Context, unknown engine.Outcome) engine.Outcome {
	if c.Deletes == "" {
		return engine.Outcome{}
	}
	s, err := c.stacks.describe(ctx, c.Deletes)
	if strings.HasPrefix(string(s.StackStatus), "DELETE_") && s.version() != c.Version {
		return c.executor.followDeletion(ctx)
	}
	unknown.Fault = c.report.explain(ctx, err)
	return unknown
}
