package reconciling

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
)

// CancelFilter selects the plans of a pull request or, without a Number, applies.
type CancelFilter struct {
	Number      int
	Branch, Env string    // of applies; empty matches all
	Before      time.Time // only jobs queued earlier; zero matches all
	Member      *string   // the project of applies; nil matches all
	Run         int64     // the stored run of one apply; zero matches all
}

// Canceller is a Queue that can cancel queued and running jobs.
type Canceller interface {
	// Cancel requests the cancellation and describes each job, such as "plan of #7".
	Cancel(ctx context.Context, repo engine.Repo, which CancelFilter, by string) ([]string, error)
	// CancelSuperseded cancels the plans that an open or closed pull request no longer needs.
	CancelSuperseded(ctx context.Context, repo engine.Repo, change engine.Change) error
}

const (
	ruleCancel          = "cancel on command"
	ruleNothingToCancel = "nothing to cancel"
)

// clockSkew is how far the forge's clock may be behind the server's.
const clockSkew = time.Minute

// cancel cancels the plan of an unmerged pull request, or by root the unfinished roots of a merged one,
// or else the branch's applies.
func (q *request) cancel(ctx context.Context) (answer, error) {
	which := CancelFilter{Branch: q.branch}
	if q.change.Number != 0 && q.change.State != engine.Merged {
		which = CancelFilter{Number: q.change.Number}
	}
	which.Before = q.comment.CreatedAt.Add(clockSkew) // a comment that is read late must not cancel later work
	return q.onlyStored(note.CancelInCI, func() (answer, error) {
		own, err := q.findUnfinished(ctx)
		if err != nil {
			return answer{}, err
		}
		if slices.ContainsFunc(own, func(u unfinished) bool { return u.at.Env.ByRoot }) {
			return q.cancelRoots(ctx, which, own)
		}
		filters, err := q.ownApplies(ctx, which)
		if err != nil {
			return answer{}, err
		}
		return q.cancelJobs(ctx, filters...)
	})
}

// ownApplies narrows a filter so that, where several applies run at once, it spares those of other pull requests.
func (q *request) ownApplies(ctx context.Context, all CancelFilter) (filters []CancelFilter, _ error) {
	if q.change.State != engine.Merged {
		return []CancelFilter{all}, nil
	}
	merge, err := repository.MergeCommit(ctx, q.client, q.change)
	for _, at := range q.stored(q.places) {
		one := all
		if one.Env, one.Member = at.Env.Name, &at.Member; err == nil {
			one.Run, err = q.runOf(ctx, q.client.Repo, at, merge)
		}
		filters = append(filters, one)
	}
	if !slices.ContainsFunc(filters, func(f CancelFilter) bool { return f.Run != 0 }) {
		return []CancelFilter{all}, err
	}
	return filters, err
}

// requestCancel cancels some jobs, and describes them.
func (q *request) requestCancel(ctx context.Context, filters ...CancelFilter) (names []string, err error) {
	jobs, can := q.Queue.(Canceller)
	for i := 0; can && err == nil && i < len(filters); i++ {
		var more []string
		more, err = jobs.Cancel(ctx, q.client.Repo, filters[i], q.principal())
		names = append(names, more...)
	}
	return names, err
}

func (q *request) cancelJobs(ctx context.Context, filters ...CancelFilter) (answer, error) {
	names, err := q.requestCancel(ctx, filters...)
	if err != nil || len(names) == 0 {
		return answer{rule: ruleNothingToCancel, reply: "Nothing to cancel: no plan or apply was queued or running.\n"}, err
	}
	return answer{rule: ruleCancel, reply: "Cancelling: " + note.Inline(strings.Join(names, ", ")) + ". The status shows the result.\n"}, nil
}
