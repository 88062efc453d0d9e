package commands

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
)

const (
	ruleCancel          = "cancel on command"
	ruleNothingToCancel = "nothing to cancel"
)

// clockSkew is how far the forge's clock may be behind the server's.
const clockSkew = time.Minute

// cancel cancels the plan of an unmerged pull request, or by root the unfinished roots of a merged one,
// or else the branch's applies.
func (q *request) cancel(ctx context.Context) (answer, error) {
	which := hosting.CancelFilter{Branch: q.branch}
	if q.change.Number != 0 && q.change.State != engine.Merged {
		which = hosting.CancelFilter{Number: q.change.Number}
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
func (q *request) ownApplies(ctx context.Context, all hosting.CancelFilter) (filters []hosting.CancelFilter, _ error) {
	if q.change.State != engine.Merged {
		return []hosting.CancelFilter{all}, nil
	}
	merge, err := repository.MergeCommit(ctx, q.client, q.change)
	for _, at := range q.OfServer(q.places) {
		one := all
		one.Env = at.Env.Name
		one.Member = &at.Member
		if err == nil {
			one.Run, err = q.RunOf(ctx, q.client.Repo, at, merge)
		}
		filters = append(filters, one)
	}
	if !slices.ContainsFunc(filters, func(f hosting.CancelFilter) bool { return f.Run != 0 }) {
		return []hosting.CancelFilter{all}, err
	}
	return filters, err
}

// requestCancel cancels some jobs, and describes them.
func (q *request) requestCancel(ctx context.Context, filters ...hosting.CancelFilter) (names []string, _ error) {
	for _, filter := range filters {
		more, err := q.Queue.Cancel(ctx, q.client.Repo, filter, q.comment.Author.Login)
		names = append(names, more...)
		if err != nil {
			return names, err
		}
	}
	return names, nil
}

func (q *request) cancelJobs(ctx context.Context, filters ...hosting.CancelFilter) (answer, error) {
	names, err := q.requestCancel(ctx, filters...)
	if err != nil || len(names) == 0 {
		return answer{rule: ruleNothingToCancel, reply: "Nothing to cancel: no plan or apply was queued or running.\n"}, err
	}
	return answer{rule: ruleCancel, reply: "Cancelling: " + note.Inline(strings.Join(names, ", ")) + ". The status shows the result.\n"}, nil
}
