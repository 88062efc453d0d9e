package cfn

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	cf "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
)

// withCauses replaces the reason of a change set that failed validation, which only refers to its events.
func (cw *changeSetWriter) withCauses(ctx context.Context, set *changeSet, reason string) string {
	if !strings.Contains(reason, "EarlyValidation") && !strings.Contains(reason, "DescribeEvents") {
		return cw.withChildCause(ctx, reason)
	}
	var causes []string
	for pages := cf.NewDescribeEventsPaginator(cw.api, &cf.DescribeEventsInput{ChangeSetName: &set.id, StackName: &set.stackID}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return reason + " " + cw.report.explain(ctx, err).Error()
		}
		for _, e := range page.OperationEvents {
			cause := aws.ToString(cmp.Or(e.ValidationStatusReason, e.HookStatusReason))
			if cause != "" && e.ValidationFailureMode != types.HookFailureModeWarn {
				causes = append(causes, fmt.Sprintf("[%s] %s", aws.ToString(cmp.Or(e.ValidationPath, e.LogicalResourceId)), strings.TrimSuffix(cause, ".")))
			}
		}
	}
	if len(causes) == 0 {
		return reason
	}
	return "EarlyValidation failed: " + strings.Join(causes, "; ")
}
