package reconciling

import (
	"context"
	"strings"
	"time"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
)

// CancelFilter selects the plans of a pull request or, without a Number, applies.
type CancelFilter struct {
	Number      int
	Branch, Env string    // of applies; empty matches all
	Before      time.Time // only jobs queued earlier; zero matches all
	Member      *string   // the project of applies; nil matches all
}

// Canceller is a Queue that can cancel queued and running jobs.
type Canceller interface {
	// Cancel requests the cancellation and describes each job, such as "plan of #7".
	Cancel(ctx context.Context, repo engine.Repo, which CancelFilter, by string) ([]string, error)
	// CancelSuperseded cancels the plans that an open or closed pull request no longer needs.
	CancelSuperseded(ctx context.Context, repo engine.Repo, change engine.Change) error
}

const ruleNothingToCancel = "nothing to cancel"

// clockSkew is how far the forge's clock may be behind the server's.
const clockSkew = time.Minute

// cancel cancels the plan of an unmerged pull request, or else the applies that `chant apply` would retry.
func (q *request) cancel(ctx context.Context) (answer, error) {
	which := CancelFilter{Branch: q.branch}
	if q.change.Number != 0 && q.change.State != engine.Merged {
		which = CancelFilter{Number: q.change.Number}
	}
	which.Before = q.comment.CreatedAt.Add(clockSkew) // a comment that is read late must not cancel later work
	return q.onlyStored(note.CancelInCI, func() (answer, error) { return q.cancelJobs(ctx, which) })
}

func (q *request) cancelJobs(ctx context.Context, which CancelFilter) (_ answer, err error) {
	var names []string
	if jobs, can := q.Queue.(Canceller); can {
		names, err = jobs.Cancel(ctx, q.client.Repo, which, q.principal())
	}
	if err != nil || len(names) == 0 {
		return answer{rule: ruleNothingToCancel, reply: "Nothing to cancel: no plan or apply was queued or running.\n"}, err
	}
	return answer{rule: "cancel on command", reply: "Cancelling: " + note.Inline(strings.Join(names, ", ")) + ". The status shows the result.\n"}, nil
}
