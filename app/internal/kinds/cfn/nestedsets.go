package cfn

import (
	"context"
	"errors"
	"regexp"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	cf "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
)

// nestedFailure starts the reason of a change set that failed because of a child's.
const nestedFailure = "Nested change set "

var failedChild = regexp.MustCompile(nestedFailure + `(arn:\S+)`)

// needsSiblings reports whether a child's change set failed on a value that exists only during the apply.
func needsSiblings(err error) bool {
	return says(err, nestedFailure) && says(err, "Fn::Select", "Fn::Cidr", "Fn::Equals", "Unable to get mapping", "No export named", "{{IntrinsicFunction", "{{changeSet:")
}

func isEmpty(err error) bool {
	return says(err, "didn't contain changes", "No updates are to be performed") && !says(err, nestedFailure)
}

// resubmitAlone replaces a change set by one that leaves the children to the apply.
func (cw *changeSetWriter) resubmitAlone(ctx context.Context, set *changeSet, in *cf.CreateChangeSetInput) error {
	whole, cancel := detached(ctx)
	defer cancel()
	if err := cw.deleteChangeSet(whole, &changeSet{name: set.name, stack: set.stack}); err != nil {
		return err
	}
	in.IncludeNestedStacks = nil
	return poll(whole, func() (bool, error) {
		err := cw.submit(ctx, set, in)
		if _, deleting := errors.AsType[*types.AlreadyExistsException](err); deleting {
			return false, nil
		}
		return true, err
	})
}

// withChildCause replaces a failure reason that only names a nested stack's change set with that change set's own reason.
func (cw *changeSetWriter) withChildCause(ctx context.Context, reason string) string {
	found := failedChild.FindStringSubmatch(reason)
	if found == nil {
		return reason
	}
	out, err := cw.api.DescribeChangeSet(ctx, &cf.DescribeChangeSetInput{ChangeSetName: &found[1]})
	if err != nil {
		return reason + " " + cw.report.explain(ctx, err).Error()
	}
	child := &changeSet{id: found[1], stackID: aws.ToString(out.StackId)}
	cause := cw.withCauses(ctx, child, aws.ToString(out.StatusReason))
	if strings.HasPrefix(cause, nestedFailure) {
		return cause
	}
	return nestedFailure + "of " + nameIn(child.stackID) + " failed: " + cause
}

// childSet reads the change set of a nested stack. Its id is empty if the service made none.
func (cw *changeSetWriter) childSet(ctx context.Context, parent *changeSet, id string) (*changeSet, error) {
	set := &changeSet{id: aws.ToString(parent.changes[id].ChangeSetId), handles: parent.handles, changes: map[string]types.ResourceChange{}}
	if set.id == "" {
		return set, nil
	}
	err := cw.read(ctx, set)
	set.stack = nameIn(set.stackID)
	set.empty = isEmpty(err)
	if set.empty {
		return set, nil
	}
	return set, err
}
