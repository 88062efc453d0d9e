package jobs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/forges"
)

// retryPolicy retries a failed job within a minute, because the usual cause is a short outage of the forge.
type retryPolicy struct{}

// NextRetry implements river.ClientRetryPolicy.
func (retryPolicy) NextRetry(job *rivertype.JobRow) time.Time {
	n := len(job.Errors) + 1
	return time.Now().Add(min(time.Duration(n*n)*time.Second, time.Minute))
}

// retryLater turns a temporary error into a snooze, and keeps its text for the log. It ends the job of an archived
// repository, whose work the sweep finds if it is unarchived.
func retryLater(err error) error {
	if errors.Is(err, matching.ErrArchived) {
		return nil
	}
	if wait, ok := retryAfter(err); ok {
		return fmt.Errorf("%w (%w)", err, river.JobSnooze(wait))
	}
	return err
}

// retryAfter reports whether an error is temporary, and how long to wait: a rate limit, an unreachable remote, or a lost
// lease.
func retryAfter(err error) (time.Duration, bool) {
	if limited, ok := errors.AsType[*forges.RateLimited](err); ok {
		return max(time.Second, time.Until(limited.Until)), true
	}
	return 15 * time.Second, errors.Is(err, git.ErrUnreachable) || errors.Is(err, lease.ErrLost)
}

// reportAfterAttempts is how often a job fails before users are told.
const reportAfterAttempts = 3

// retryAndReport returns the error of a failed job. After a few attempts, it calls tell with a reference that finds the job
// in the log.
func retryAndReport(job *rivertype.JobRow, err error, tell func(reference string) error) error {
	if _, temporary := retryAfter(err); temporary || job.Attempt < reportAfterAttempts {
		return retryLater(err)
	}
	return errors.Join(err, tell(fmt.Sprintf("job-%d", job.ID)))
}

// reportOnCommit is retryAndReport for a stage. It shows the failure in a commit's status, unless sha is "".
func (j *Jobs) reportOnCommit(ctx context.Context, client *repository.Client, job *rivertype.JobRow, sha, branch, stage string, err error) error {
	own := j.Reconciler.In(argsOf(job).Env)
	if rejected, ok := git.Forbidden(err); ok {
		return errors.Join(err, j.Reconciler.PushRejected(ctx, client, sha, branch, stage, rejected))
	}
	return retryAndReport(job, err, func(reference string) error {
		if sha == "" {
			return nil
		}
		if errors.Is(err, planning.ErrApplyCredentials) {
			return own.CredentialsFailed(ctx, client, sha, branch, reference)
		}
		return own.StageFailed(ctx, client, sha, branch, stage, reference)
	})
}
