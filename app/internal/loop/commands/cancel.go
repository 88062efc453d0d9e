package commands

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
)

const (
	ruleCancel          = "cancel on command"
	ruleNothingToCancel = "nothing to cancel"
)

// clockSkew is how far the forge's clock may be behind the server's.
const clockSkew = time.Minute

// cancel cancels the plan of an unmerged pull request. On a merged one it stops that pull request's unfinished roots where
// roots apply separately, and otherwise the applies of its branch.
func (q *request) cancel(ctx context.Context) (answer, error) {
	which := hosting.CancelFilter{Branch: q.branch}
	if q.change.Number != 0 && q.change.State != engine.Merged {
		which = hosting.CancelFilter{Number: q.change.Number}
	}
	which.Before = q.comment.CreatedAt.Add(clockSkew) // a comment that is read late must not cancel later work
	return q.onServer(note.CancelInCI, func() (answer, error) {
		own, err := q.canceller().findUnfinished(ctx)
		if err != nil {
			return answer{}, err
		}
		if slices.ContainsFunc(own, func(u unfinished) bool { return u.at.Env.ByRoot }) {
			return q.canceller().cancelRoots(ctx, which, own)
		}
		filters, err := q.canceller().ownApplies(ctx, which)
		if err != nil {
			return answer{}, err
		}
		return q.canceller().cancelJobs(ctx, filters...)
	})
}

// canceller stops the plans and applies of a pull request or a branch for one user.
type canceller struct {
	Handler

	client *repository.Client
	change engine.Change // zero on a commit
	branch string
	places []place
	// login is the user's name in statuses, and principal their name on the ledger.
	login, principal string
}

func (q *request) canceller() *canceller {
	return &canceller{
		Handler: q.Handler, client: q.client, change: q.change, branch: q.branch, places: q.places,
		login: q.comment.Author.Login, principal: q.principal(),
	}
}

// ownApplies narrows a filter so that, where several applies run at once, it spares those of other pull requests.
func (c *canceller) ownApplies(ctx context.Context, all hosting.CancelFilter) (filters []hosting.CancelFilter, _ error) {
	if c.change.State != engine.Merged {
		return []hosting.CancelFilter{all}, nil
	}
	merge, err := repository.MergeCommit(ctx, c.client, c.change)
	for _, at := range c.OfServer(c.places) {
		one := all
		one.Env = at.Env.Name
		one.Project = &at.Project
		if err == nil {
			one.Run, err = c.RunOf(ctx, c.client.Repo, at, merge)
		}
		filters = append(filters, one)
	}
	if !slices.ContainsFunc(filters, func(f hosting.CancelFilter) bool { return f.Run != 0 }) {
		return []hosting.CancelFilter{all}, err
	}
	return filters, err
}

// requestCancel cancels some jobs, and describes them.
func (c *canceller) requestCancel(ctx context.Context, filters ...hosting.CancelFilter) (names []string, _ error) {
	for _, filter := range filters {
		more, err := c.Queue.Cancel(ctx, c.client.Repo, filter, c.login)
		names = append(names, more...)
		if err != nil {
			return names, err
		}
	}
	return names, nil
}

func (c *canceller) cancelJobs(ctx context.Context, filters ...hosting.CancelFilter) (answer, error) {
	names, err := c.requestCancel(ctx, filters...)
	if err != nil || len(names) == 0 {
		return answer{rule: ruleNothingToCancel, reply: "Nothing to cancel: no plan or apply was queued or running.\n"}, err
	}
	return answer{rule: ruleCancel, reply: "Cancelling: " + note.Inline(strings.Join(names, ", ")) + ". The status shows the result.\n"}, nil
}
