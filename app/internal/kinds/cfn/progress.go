package cfn

import (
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
	var p run.Progress // unknown unless the events name them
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
