package reconciling

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/rules/alerts"
	"github.com/chant-bot/chant/app/internal/rules/unread"
	"github.com/chant-bot/chant/app/internal/rules/waiting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/repairing"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
)

// UnreadTarget is the post that stores a repository's unread.List.
const UnreadTarget = "unread"

// UnreadEditor is a Queue that can change the list of unread items.
type UnreadEditor interface {
	// EditUnread replaces the list atomically, and reconciles what its holds concern.
	EditUnread(ctx context.Context, repo engine.Repo, edit func(unread.List) unread.List) error
}

// Unread returns what webhooks have announced and the server has not read. A job has no webhooks.
func (r *Reconciler) Unread(ctx context.Context, repo engine.Repo) (unread.List, error) {
	return posting.Load[unread.List](ctx, r.Poster.Posts, repo, UnreadTarget)
}

// UnreadHold is unread.List.Hold for the next apply of an environment and project.
func (r *Reconciler) UnreadHold(ctx context.Context, client *repository.Client, branch, env, member string) (held unread.List, wait bool, _ error) {
	items, err := r.Unread(ctx, client.Repo)
	if err != nil || !slices.ContainsFunc(items, func(i unread.Item) bool { return len(i.Stops) > 0 }) {
		return nil, false, err
	}
	next, err := r.nextApply(ctx, client, place{Env: project.Env{Name: env, Branch: branch}, Member: member})
	held, wait = items.Hold(next, r.Now())
	return held, wait, err
}

// nextApply returns the pull requests whose merges or repairs a place would apply now.
func (r *Reconciler) nextApply(ctx context.Context, client *repository.Client, at place) (unread.Apply, error) {
	next := unread.Apply{Branch: at.Env.Branch, Env: at.Env.Name}
	repair, repairErr := repairing.Due(ctx, client, at.Member, at.Env.Name, r.Now())
	if repair != nil {
		next.Pulls = append(next.Pulls, repair.PR)
	}
	snap, snapErr := client.Snapshot(ctx)
	t, err := r.greenTarget(ctx, client, at)
	if err := errors.Join(repairErr, snapErr, err); err != nil || t.Commit == "" || t.Done || t.Refusal != "" {
		return next, err
	}
	merges, err := applying.MergesOf(snap, t)
	for _, m := range merges {
		if m.PR != nil {
			next.Pulls = append(next.Pulls, *m.PR)
		}
	}
	return next, err
}

// heldUnread says which unreadable item holds the next apply of a place. One that may still be read is not worth showing.
func (r *Reconciler) heldUnread(ctx context.Context, client *repository.Client, at place) (waiting.Wait, error) {
	if !at.Env.ApplyOnMerge {
		return waiting.Wait{}, nil
	}
	held, _, err := r.UnreadHold(ctx, client, at.Env.Branch, at.Env.Name, at.Member)
	held = held.Where(func(i unread.Item) bool { return i.Overdue(r.Now()) })
	if err != nil || len(held) == 0 {
		return waiting.Wait{}, err
	}
	return waiting.Wait{Reason: waiting.Unread, Description: HeldBy(held[0]), Details: unreadDetails(held[0])}, nil
}

// showUnreadHold shows on a commit whose apply is due that it is held, and reports whether it is.
func (r *Reconciler) showUnreadHold(ctx context.Context, client *repository.Client, at place, commit string) (bool, error) {
	b, err := r.heldUnread(ctx, client, at)
	if err != nil || b.Reason == "" {
		return false, err
	}
	return true, r.setStatus(ctx, client, commit, at, waitStatus(b), "")
}

// describeUnread names an item, such as "the revoke by ana on #3". quote makes a login inert.
func describeUnread(item unread.Item, quote func(string) string) string {
	where := fmt.Sprintf("#%d", item.Ref.Number)
	if item.Ref.Number == 0 {
		where = project.Short(item.Ref.Commit)
	}
	if item.Kind == unread.Withdrawal {
		return "the withdrawal of the review by " + quote(item.Author.Login) + " on " + where
	}
	var verbs []string
	for _, s := range item.Stops {
		verbs = append(verbs, s.Verb)
	}
	return "the " + strings.Join(slices.Compact(verbs), " and ") + " by " + quote(item.Author.Login) + " on " + where
}

// HeldBy describes a hold for a status.
func HeldBy(item unread.Item) string {
	return note.WithHint("held: cannot read "+describeUnread(item, func(login string) string { return login }), "comment `chant apply` to continue without it")
}

func unreadDetails(item unread.Item) string {
	return "A webhook announced " + describeUnread(item, note.Inline) + ", but chant cannot read it from the forge. " +
		"The applies that it could stop are held until chant can. If it was deleted or no longer applies, comment `chant apply` to end the hold.\n"
}

// ReportUnread says on its pull request that an item stays unreadable. It carries out a cancel, which could
// not reach its jobs later, and which `chant apply` undoes as it would end a hold.
func (r *Reconciler) ReportUnread(ctx context.Context, client *repository.Client, item unread.Item) error {
	text := unreadDetails(item)
	if item.Cancels() {
		q := &request{Reconciler: r, client: client, comment: forges.Comment{Ref: item.Ref, Author: item.Author, CreatedAt: item.Received}}
		if err := q.locate(ctx); err != nil {
			return err
		}
		if _, err := q.cancel(ctx); err != nil {
			return err
		}
		text = "A webhook announced " + describeUnread(item, note.Inline) + ", but chant cannot read it from the forge. " +
			"The applies that it could stop are cancelled. To resume them, comment `chant apply`.\n"
	}
	if item.Ref.Number == 0 { // the statuses and the notes of the merges say it
		return nil
	}
	return r.Poster.Once(ctx, client, item.Ref.Number, unreadMarker(item), text)
}

func unreadMarker(item unread.Item) string {
	return fmt.Sprintf("%sunread:%d:%d-%d -->", repository.CommentMarker, item.Ref.Number, item.Ref.ID, item.Received.UnixMilli())
}

// ResolveUnread resolves the comment of ReportUnread when the item's hold has ended.
func ResolveUnread(ctx context.Context, r *Reconciler, client *repository.Client, item unread.Item) {
	r.resolveOwn(ctx, client, item.Ref.Number, unreadMarker(item), alerts.NotHeld)
}

// releaseAndApply is `chant apply`: it ends the holds of unreadable items, and then resumes as usual.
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
		a.reply = "Applies no longer wait for " + describeUnread(item, note.Inline) + ". It still takes effect if chant can read it later.\n\n" + a.reply
	}
	return a, nil
}

func (q *request) endUnreadHolds(ctx context.Context) (unread.List, error) {
	editor, can := q.Queue.(UnreadEditor)
	items, err := q.Unread(ctx, q.client.Repo)
	if err != nil || !can || len(items) == 0 {
		return nil, err
	}
	var asked []unread.Apply
	for _, at := range q.places {
		if at.Env.Name == q.cmd.Env || q.cmd.Env == "" && (q.change.Number == 0 || q.change.State == engine.Merged) {
			next, err := q.nextApply(ctx, q.client, at)
			if err != nil {
				return nil, err
			}
			asked = append(asked, next)
		}
	}
	ended := items.EndedBy(q.change.Number, asked, q.comment.CreatedAt.Add(clockSkew), q.Now())
	if len(ended) == 0 {
		return nil, nil
	}
	return ended, editor.EditUnread(ctx, q.client.Repo, func(l unread.List) unread.List {
		for _, item := range ended {
			l = l.Released(item, func(unread.Stop) bool { return true })
		}
		return l
	})
}
