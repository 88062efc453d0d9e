package cfn

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	cf "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/chant-bot/chant/engine/digest"
)

// stackReader reads stacks, and what belongs to them, from CloudFormation. It changes nothing.
type stackReader struct {
	*plan

	api    *cf.Client
	report *reporter
}

func (sr *stackReader) changes(ctx context.Context, set *changeSet, values bool) (map[string]types.ResourceChange, error) {
	all := map[string]types.ResourceChange{}
	for in := (&cf.DescribeChangeSetInput{ChangeSetName: &set.id, IncludePropertyValues: &values}); ; {
		page, err := sr.api.DescribeChangeSet(ctx, in)
		if err != nil {
			return nil, err
		}
		for _, change := range page.Changes {
			if r := change.ResourceChange; r != nil {
				all[aws.ToString(r.LogicalResourceId)] = *r
			}
		}
		in.NextToken = page.NextToken
		if aws.ToString(in.NextToken) == "" {
			return all, nil
		}
	}
}

func (sr *stackReader) changeSets(ctx context.Context) (all []types.ChangeSetSummary, err error) {
	for pages := cf.NewListChangeSetsPaginator(sr.api, &cf.ListChangeSetsInput{StackName: &sr.Stack}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if says(err, "does not exist") {
			break
		}
		if err != nil {
			return nil, err
		}
		all = append(all, page.Summaries...)
	}
	return all, nil
}

func (sr *stackReader) describe(ctx context.Context, name string) (stack, error) {
	out, err := sr.api.DescribeStacks(ctx, &cf.DescribeStacksInput{StackName: &name})
	if says(err, "ValidationError") && says(err, "does not exist") {
		return stack{}, nil
	}
	if err != nil || len(out.Stacks) == 0 {
		return stack{}, err
	}
	return stack{out.Stacks[0]}, nil
}

// settled waits until no operation is running on the stack.
func (sr *stackReader) settled(ctx context.Context) (s stack, err error) {
	err = poll(ctx, func() (bool, error) {
		last := s.StackStatus
		if s, err = sr.describe(ctx, sr.Stack); s.busy() && s.StackStatus != last {
			sr.report.log("Waiting for stack " + sr.Stack + ", which is in " + string(s.StackStatus))
		}
		return !s.busy(), err
	})
	return s, err
}

func (sr *stackReader) exports(ctx context.Context) (fields, error) {
	all := fields{}
	for pages := cf.NewListExportsPaginator(sr.api, &cf.ListExportsInput{}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for _, e := range page.Exports {
			all[aws.ToString(e.Name)] = digest.StringOf(aws.ToString(e.Value))
		}
	}
	return all, nil
}

func (sr *stackReader) importers(ctx context.Context, export string) (stacks []string, err error) {
	for pages := cf.NewListImportsPaginator(sr.api, &cf.ListImportsInput{ExportName: &export}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if says(err, "is not imported by any stack") {
			break
		}
		if err != nil {
			return nil, err
		}
		stacks = append(stacks, page.Imports...)
	}
	return stacks, nil
}

// outsideImports lists the imports that stop a removal.
func (sr *stackReader) outsideImports(ctx context.Context, r removal) (uses []importUse, _ error) {
	for _, e := range r.exports {
		stacks, err := sr.importers(ctx, e.name)
		if err != nil {
			return nil, err
		}
		for _, name := range stacks {
			if !slices.Contains(r.stacks, name) {
				uses = append(uses, importUse{name, e.name})
			}
		}
	}
	return uses, nil
}

// eventsWhile returns a stack's latest events, oldest first.
func (sr *stackReader) eventsWhile(ctx context.Context, id string, wanted func(types.StackEvent) bool) ([]types.StackEvent, error) {
	var events []types.StackEvent
	for pages := cf.NewDescribeStackEventsPaginator(sr.api, &cf.DescribeStackEventsInput{StackName: &id}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		if end := slices.IndexFunc(page.StackEvents, func(e types.StackEvent) bool { return !wanted(e) }); end >= 0 {
			events = append(events, page.StackEvents[:end]...)
			break
		}
		events = append(events, page.StackEvents...)
	}
	slices.Reverse(events)
	return events, nil
}

// creationFailed reports whether a stack was never deployed, and can only be deleted. An update's
// rollback has other statuses. DELETE_FAILED can follow either, so the stack's history decides.
func (sr *stackReader) creationFailed(ctx context.Context, s stack) (bool, error) {
	if s.StackStatus != types.StackStatusDeleteFailed {
		return s.StackStatus == types.StackStatusRollbackComplete || s.StackStatus == types.StackStatusRollbackFailed, nil
	}
	events, err := sr.eventsWhile(ctx, *s.StackId, func(types.StackEvent) bool { return true })
	return slices.ContainsFunc(events, func(e types.StackEvent) bool {
		return aws.ToString(e.PhysicalResourceId) == *s.StackId && strings.HasPrefix(string(e.ResourceStatus), "ROLLBACK_")
	}), err
}
