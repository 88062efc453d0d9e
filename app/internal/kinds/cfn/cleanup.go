package cfn

import (
	"context"
	"errors"
	"regexp"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	cf "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
)

// release removes what creating a change set added to the account.
func (cw *changeSetWriter) release(ctx context.Context, set *changeSet) {
	ctx, cancel := detached(ctx)
	defer cancel()
	if err := errors.Join(cw.deleteChangeSet(ctx, set), cw.uploads.deleteUploads(ctx, set)); err != nil {
		cw.report.warn("Could not remove " + set.name + ": " + cw.report.explain(ctx, err).Error())
	}
}

func (cw *changeSetWriter) deleteChangeSet(ctx context.Context, set *changeSet) error {
	if set.stack == "" || set.executed {
		return nil
	}
	err := poll(ctx, func() (bool, error) {
		_, err := cw.api.DeleteChangeSet(ctx, &cf.DeleteChangeSetInput{ChangeSetName: &set.name, StackName: &set.stack})
		switch {
		case says(err, "InvalidChangeSetStatus"): // it is still being created
			return false, nil
		case says(err, "ChangeSetNotFound", "does not exist"):
			return true, nil
		}
		return true, err
	})
	if err != nil || !set.ownsStack {
		return err
	}
	return cw.deleteIfEmpty(ctx, set.stack)
}

// deleteIfEmpty deletes a stack that was never deployed and that nobody else is using.
func (cw *changeSetWriter) deleteIfEmpty(ctx context.Context, name string) error {
	if name == cw.Stack {
		if others, err := cw.stacks.changeSets(ctx); err != nil || len(others) > 0 {
			return err
		}
	}
	s, err := cw.stacks.describe(ctx, name)
	if err == nil && s.StackStatus == types.StackStatusReviewInProgress {
		_, err = cw.api.DeleteStack(ctx, &cf.DeleteStackInput{StackName: s.StackId})
	}
	return err
}

var generatedName = regexp.MustCompile(`^(` + planPrefix + `|` + applyPrefix + `)[a-z2-7]{12}$`)

// abandoned reports whether a change set or stack has a name that chant generated, and is old enough to remove. A newer
// one may belong to a plan that is running on another machine.
func abandoned(name *string, created *time.Time) bool {
	return generatedName.MatchString(aws.ToString(name)) && created != nil && time.Since(*created) > 30*time.Minute
}

// sweep removes what crashed plans left: change sets of this stack, and any temporary stack.
func (cw *changeSetWriter) sweep(ctx context.Context) error {
	sets, err := cw.stacks.changeSets(ctx)
	if err != nil {
		return err
	}
	for _, s := range sets {
		if abandoned(s.ChangeSetName, s.CreationTime) && !wasExecuted(s) {
			cw.release(ctx, &changeSet{name: *s.ChangeSetName, stack: cw.Stack})
		}
	}
	in := &cf.ListStacksInput{StackStatusFilter: []types.StackStatus{types.StackStatusReviewInProgress}}
	var stacks []types.StackSummary
	for pages := cf.NewListStacksPaginator(cw.api, in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return err
		}
		stacks = append(stacks, page.StackSummaries...)
	}
	for _, s := range stacks {
		if abandoned(s.StackName, s.CreationTime) {
			cw.release(ctx, &changeSet{name: *s.StackName, stack: *s.StackName, ownsStack: true})
		}
	}
	return nil
}
