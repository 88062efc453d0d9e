package commands

import (
	"context"
	"errors"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/publish"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/alerts"
	"github.com/chant-bot/chant/engine/unread"
	"github.com/chant-bot/chant/forges"
)

// ReportUnread says on a pull request that a comment or review named by a webhook cannot be read. If it was a cancel,
// that is carried out now anyway: later would be too late, and `chant apply` can undo it.
func (h Handler) ReportUnread(ctx context.Context, client *repository.Client, item unread.Item) error {
	text := gather.UnreadDetails(item)
	if item.Cancels() {
		q := &request{Handler: h, client: client, comment: forges.Comment{Ref: item.Ref, Author: item.Author, CreatedAt: item.Received}}
		if err := q.locate(ctx); err != nil {
			return err
		}
		if _, err := q.cancel(ctx); err != nil {
			return err
		}
		text = "A webhook announced " + gather.DescribeUnread(item, note.Inline) + ", but chant cannot read it from the forge. " +
			"The applies that it could stop are cancelled. To resume them, comment `chant apply`.\n"
	}
	if item.Ref.Number == 0 { // on a commit, the statuses and notes already say it
		return nil
	}
	return h.Poster.Once(ctx, client, item.Ref.Number, publish.UnreadMarker(item), text)
}

// ResolveUnread marks the comment of ReportUnread as resolved, once the item no longer blocks applies.
func ResolveUnread(ctx context.Context, r Handler, client *repository.Client, item unread.Item) {
	r.write().ResolveOwn(ctx, client, item.Ref.Number, publish.UnreadMarker(item), alerts.NotHeld)
}

// releaseAndApply runs `chant apply`. It stops waiting for the comments that cannot be read, and then resumes roots as
// usual.
func (q *request) releaseAndApply(ctx context.Context) (answer, error) {
	ended, err := q.endUnreadHolds(ctx)
	if err != nil {
		return answer{}, err
	}
	a, err := q.retryOrApply(ctx)
	if err != nil || len(ended) == 0 {
		return a, err
	}
	if a.refused != nil {
		a = answer{}
	}
	a.rule = "end of a hold for what could not be read"
	for _, item := range ended {
		a.reply = "Applies no longer wait for " + gather.DescribeUnread(item, note.Inline) + ". It still takes effect if chant can read it later.\n\n" + a.reply
	}
	return a, nil
}

func (q *request) endUnreadHolds(ctx context.Context) (unread.List, error) {
	items, err := q.Unread(ctx, q.client.Repo)
	if err != nil || len(items) == 0 {
		return nil, err
	}
	onBranch := q.change.Number == 0 || q.change.State == engine.Merged
	inEveryEnv := q.cmd.Env == "" && onBranch
	var asked []unread.Apply
	for _, at := range q.places {
		if at.Env.Name == q.cmd.Env || inEveryEnv {
			next, nextErr := q.read().NextApply(ctx, q.client, at)
			unrecorded, err := q.read().RecordHolds(ctx, q.client, at)
			if err := errors.Join(nextErr, err); err != nil {
				return nil, err
			}
			for _, item := range unrecorded {
				next.Pulls = append(next.Pulls, item.Ref.Number)
			}
			asked = append(asked, next)
		}
	}
	ended := items.EndedBy(q.change.Number, asked, q.comment.CreatedAt.Add(clockSkew), q.Now())
	if len(ended) == 0 {
		return nil, nil
	}
	return ended, q.Queue.EditUnread(ctx, q.client.Repo, func(l unread.List) unread.List {
		for _, item := range ended {
			l = l.Released(item, func(unread.Stop) bool { return true })
		}
		return l
	})
}
