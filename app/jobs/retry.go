package jobs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"github.com/chant-bot/chant/app/internal/server/matching"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/drivers/lease"
	"github.com/chant-bot/chant/forges"
)

// soon tries a failed job again within a minute at most: what keeps one from
// ending is mostly a forge or a remote that comes back.
type soon struct{}

// NextRetry implements river.ClientRetryPolicy.
func (soon) NextRetry(job *rivertype.JobRow) time.Time {
	n := len(job.Errors) + 1
	return time.Now().Add(min(time.Duration(n*n)*time.Second, time.Minute))
}

// later turns a forge's rate limit, a remote that does not answer, or a lease that
// was not renewed in time, into a later try of the job, which keeps its reason for
// the log. A job of an archived repository ends: the sweep finds its work once that is in use again.
func retryLater(err error) error {
	if errors.Is(err, matching.ErrArchived) {
		return nil
	}
	if wait, ok := retryAfter(err); ok {
		return fmt.Errorf("%w (%w)", err, river.JobSnooze(wait))
	}
	return err
}

// waits tells whether a try failed only because it came too early, and for how
// long to wait.
func retryAfter(err error) (time.Duration, bool) {
	if limited, ok := errors.AsType[*forges.RateLimited](err); ok {
		return max(time.Second, time.Until(limited.Until)), true
	}
	return 15 * time.Second, errors.Is(err, git.ErrUnreachable) || errors.Is(err, lease.ErrLost)
}

// patience is how often a job fails before people are told.
const patience = 3

// broken tries the job again, and after a few tries says so to people, with what finds
// it in the log.
func retryAndReport(job *rivertype.JobRow, err error, tell func(reference string) error) error {
	if _, early := retryAfter(err); early || job.Attempt < patience {
		return retryLater(err)
	}
	return errors.Join(err, tell(fmt.Sprintf("job-%d", job.ID)))
}

// brokenAt is broken of a stage, which says so on a commit, where one is known.
func (j *Jobs) reportOnCommit(ctx context.Context, site *repository.Client, job *rivertype.JobRow, sha, branch, stage string, err error) error {
	own := j.Reconciler.In(argsOf(job).Env)
	if rejected, ok := git.Forbidden(err); ok {
		return errors.Join(err, j.Reconciler.PushRejected(ctx, site, sha, branch, stage, rejected))
	}
	return retryAndReport(job, err, func(reference string) error {
		if sha == "" {
			return nil
		}
		if errors.Is(err, planning.ErrApplyCredentials) {
			return own.CredentialsFailed(ctx, site, sha, branch, reference)
		}
		return own.StageFailed(ctx, site, sha, branch, stage, reference)
	})
}
