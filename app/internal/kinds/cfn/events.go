package cfn

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
)

// operation collects the events of one request or, without a token, of a stack's whole life.
type operation struct {
	stackID, token string
	withoutReasons bool
	events         []types.StackEvent // oldest first, with addresses as logical IDs
}

// readEvents adds the root's new events.
func (ex *executor) readEvents(ctx context.Context, op *operation) {
	events, err := ex.stacks.eventsWhile(ctx, op.stackID, func(e types.StackEvent) bool {
		seen := len(op.events) > 0 && aws.ToString(e.EventId) == aws.ToString(op.events[len(op.events)-1].EventId)
		return !seen && (op.token == "" || aws.ToString(e.ClientRequestToken) == op.token)
	})
	ex.record(ctx, op, events, err)
}

// readChildEvents adds the events of nested stacks, once the operation has ended. They have their own tokens.
func (ex *executor) readChildEvents(ctx context.Context, op *operation) {
	seen := map[string]bool{"": true, op.stackID: true}
	for pending := slices.Clone(op.events); len(pending) > 0; pending = pending[1:] {
		id := aws.ToString(pending[0].PhysicalResourceId)
		if seen[id] || aws.ToString(pending[0].ResourceType) != stackType {
			continue
		}
		seen[id] = true
		events, err := ex.stacks.eventsWhile(ctx, id, func(e types.StackEvent) bool { return byTime(e, op.events[0]) >= 0 })
		for i, e := range events {
			address := aws.ToString(pending[0].LogicalResourceId)
			if aws.ToString(e.PhysicalResourceId) != id {
				address += separator + aws.ToString(e.LogicalResourceId)
			}
			events[i].LogicalResourceId = &address
		}
		ex.record(ctx, op, events, err)
		pending = append(pending, events...)
	}
	slices.SortStableFunc(op.events, byTime)
}

func byTime(a, b types.StackEvent) int {
	return aws.ToTime(a.Timestamp).Compare(aws.ToTime(b.Timestamp))
}

// record logs events and adds them to op. An error in reading them is only logged, because the stack's status gives the
// outcome.
func (ex *executor) record(ctx context.Context, op *operation, events []types.StackEvent, err error) {
	if err != nil {
		ex.report.log("Cannot read events: " + ex.report.explain(ctx, err).Error())
	}
	for _, e := range events {
		if op.withoutReasons {
			e.ResourceStatusReason = nil
		}
		ex.report.log(eventLine(e))
		op.events = append(op.events, e)
	}
}

func eventLine(e types.StackEvent) string {
	return strings.TrimSpace(fmt.Sprintf("%s %s %s", aws.ToString(e.LogicalResourceId), e.ResourceStatus, aws.ToString(e.ResourceStatusReason)))
}

// failures returns the log lines of the first few failure events, which caused the rest.
func (op *operation) failures() (lines []string) {
	for _, e := range op.events {
		cancelled := strings.HasPrefix(aws.ToString(e.ResourceStatusReason), "Delete canceled")
		if status := string(e.ResourceStatus); cancelled || strings.HasSuffix(status, "_FAILED") || strings.HasSuffix(status, "ROLLBACK_IN_PROGRESS") {
			lines = append(lines, eventLine(e))
		}
	}
	return lines[:min(len(lines), 5)]
}

// leftIn lists the resources whose last event has a status.
func (op *operation) leftIn(status types.ResourceStatus) []string {
	last := map[string]types.ResourceStatus{}
	for _, e := range op.events {
		last[aws.ToString(e.LogicalResourceId)] = e.ResourceStatus
	}
	return slices.DeleteFunc(keysOf(last, nil), func(address string) bool { return last[address] != status })
}

func (op *operation) ended() bool {
	return slices.ContainsFunc(op.events, func(e types.StackEvent) bool {
		return aws.ToString(e.PhysicalResourceId) == op.stackID && !strings.HasSuffix(string(e.ResourceStatus), "_IN_PROGRESS")
	})
}

// failure words the end of an operation that did not succeed.
func (ex *executor) failure(s stack, op *operation) string {
	head := strings.TrimSpace(fmt.Sprintf("stack %s ended in %s. %s", ex.Stack, s.StackStatus, aws.ToString(s.StackStatusReason)))
	return ex.report.mask(strings.Join(append([]string{head}, op.failures()...), "\n"))
}
