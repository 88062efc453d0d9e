package cfn

import (
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/run"
)

// progressOf returns what is left of a change set that did not succeed. A change that was rolled back has failed.
// events are oldest first.
func progressOf(status types.StackStatus, events []types.StackEvent) run.Progress {
	if status == types.StackStatusUpdateComplete {
		return afterFailedCleanup(events)
	}
	p := run.Progress{Rest: record.OutcomeFailed}
	if strings.HasSuffix(string(status), "_COMPLETE") {
		return p
	}
	rollingBack := false
	for _, e := range events {
		id := aws.ToString(e.LogicalResourceId)
		switch {
		case strings.Contains(string(e.ResourceStatus), "ROLLBACK"):
			rollingBack = true
		case !strings.HasSuffix(string(e.ResourceStatus), "_COMPLETE"):
		case rollingBack:
			p.End(id, record.OutcomeFailed)
		default:
			p.End(id, record.OutcomeApplied)
		}
	}
	return p
}

// afterFailedCleanup returns the progress of an update that could not delete some old resources.
func afterFailedCleanup(events []types.StackEvent) run.Progress {
	var p run.Progress // outcomes are unknown unless the events give them
	if slices.ContainsFunc(events, func(e types.StackEvent) bool {
		return e.ResourceStatus == types.ResourceStatusDeleteFailed && aws.ToString(e.ResourceType) == stackType
	}) {
		return byLastEvent(events) // a removed child may have stopped before some of its resources
	}
	for _, e := range events {
		switch id := aws.ToString(e.LogicalResourceId); e.ResourceStatus {
		case types.ResourceStatusDeleteFailed:
			p.Rest = record.OutcomeApplied
			p.Set(id, changeset.Delete, run.Operation{Outcome: record.OutcomeFailed})
		case types.ResourceStatusDeleteComplete:
			p.Set(id, changeset.Delete, run.Operation{Outcome: record.OutcomeApplied})
		}
	}
	return p
}

// progressOfDeletion returns what is left of a stack that could not be deleted.
func progressOfDeletion(stack string, events []types.StackEvent) run.Progress {
	p := byLastEvent(events)
	p.End(stackAddress(stack), record.OutcomeFailed)
	if len(events) > 0 {
		p.Rest = record.OutcomeNotStarted
	}
	return p
}

// byLastEvent gives each resource the outcome of its last event. That is right only for an operation that does not roll
// back.
func byLastEvent(events []types.StackEvent) (p run.Progress) {
	for _, e := range events {
		outcome := record.OutcomeFailed
		if strings.HasSuffix(string(e.ResourceStatus), "_COMPLETE") || e.ResourceStatus == types.ResourceStatusDeleteSkipped {
			outcome = record.OutcomeApplied
		}
		p.End(aws.ToString(e.LogicalResourceId), outcome)
	}
	return p
}
