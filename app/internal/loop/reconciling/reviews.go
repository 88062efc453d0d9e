package reconciling

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// takeReviews gives each approving review its outcome in the environments with
// approveOnReview. It reads the forge, so a lost or repeated webhook changes nothing.
func (r *Reconciler) takeReviews(ctx context.Context, client *repository.Client, change engine.Change, views []view) error {
	views = slices.DeleteFunc(slices.Clone(views), func(v view) bool { return v.showing() == "" })
	if len(views) == 0 {
		return nil
	}
	reviews, err := plainReviews(ctx, client, change.Number)
	for _, review := range reviews {
		err = errors.Join(err, r.takeReview(ctx, client, change, views, review))
	}
	return err
}

// plainReviews are people's approving reviews, without those whose text is handled as a command.
func plainReviews(ctx context.Context, client *repository.Client, number int) ([]forges.Review, error) {
	reviews, err := repository.ApprovingReviews(ctx, client.Forge, client.Repo, number)
	if err != nil || len(reviews) == 0 {
		return nil, err
	}
	self, err := client.Forge.Self(ctx)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(reviews, func(r forges.Review) bool {
		return r.Author.Bot || r.Author.ID == self.ID && !client.SharedAccount || aboutApproval(r.Body, self)
	}), nil
}

// aboutApproval reports whether a text approves, revokes, or gets a "Not run" reply.
func aboutApproval(text string, self engine.Actor) bool {
	parsed := command.Parse(text, appName(self))
	return len(parsed.Near) > 0 || slices.ContainsFunc(parsed.Commands, isGateCommand)
}

// takeReview decides one review at every gate, and replies at most once.
func (r *Reconciler) takeReview(ctx context.Context, client *repository.Client, change engine.Change, views []view, review forges.Review) error {
	var replies []string
	handled := map[string]history{}
	for _, v := range views {
		target := historyTarget(change.Number, v)
		h, err := posting.Load[history](ctx, r.Poster.Posts, client.Repo, target)
		if err != nil {
			return err
		}
		if slices.Contains(h.Handled, review.ID) {
			continue
		}
		reply, err := r.reviewAt(ctx, client, change, v, review, &h)
		if rejected, ok := git.Forbidden(err); ok {
			return errors.Join(err, r.reviewRejected(ctx, client, change.Number, review, rejected))
		} else if err != nil {
			return err
		}
		if reply != "" {
			replies = append(replies, reply)
		}
		h.Handled = append(h.Handled, review.ID)
		handled[target] = h
	}
	if len(replies) > 0 {
		marker := fmt.Sprintf(repository.CommentMarker+"review:%d:%s -->", change.Number, review.ID)
		if err := r.Poster.Once(ctx, client, change.Number, marker, strings.Join(replies, "\n")); err != nil {
			return err
		}
	}
	for target, h := range handled {
		if err := posting.Save(ctx, r.Poster.Posts, client.Repo, target, h); err != nil {
			return err
		}
	}
	if len(handled) == 0 {
		return nil
	}
	return r.resolveRetried(ctx, client, change.Number, rejectedReviewMarker(change.Number, review))
}

func rejectedReviewMarker(number int, review forges.Review) string {
	return fmt.Sprintf(repository.CommentMarker+"review:%d:%s:rejected -->", number, review.ID)
}

// reviewRejected says once that a review's approval could not be pushed. The review stays unhandled, so it is tried again.
func (r *Reconciler) reviewRejected(ctx context.Context, client *repository.Client, number int, review forges.Review, rejected *git.Rejected) error {
	marker := rejectedReviewMarker(number, review)
	text := "**The review by " + note.Inline(review.Author.Login) + " is not recorded yet.** " + blockedByPush(rejectionOf(rejected)).Details
	return r.Poster.Once(ctx, client, number, marker, text)
}

// reviewAt decides and audits a review at one gate, like a comment with the note's approve line.
func (r *Reconciler) reviewAt(ctx context.Context, client *repository.Client, change engine.Change, v view, review forges.Review, h *history) (reply string, err error) {
	lines, err := gateLines(ctx, client, v.plan.Member, v.plan.Report.Op)
	if err != nil || slices.ContainsFunc(lines, func(l gate.Record) bool {
		return l.Environment == v.plan.Env && (l.Note == repository.ReviewNote(review) || l.URL == review.URL)
	}) {
		return "", err
	}
	q := &request{
		Reconciler: r, client: client, change: change, branch: change.BaseBranch, cmd: command.Command{Digest: v.plan.Report.Digest},
		comment: forges.Comment{Author: review.Author, URL: review.URL, CreatedAt: review.At},
	}
	reason := h.refuses(v, review)
	a := v.refusal(reason)
	if reason == "" {
		if a, err = q.approveByReview(ctx, v, review); err != nil {
			return "", err
		}
	}
	a.digest = v.plan.Report.Digest
	if v.plan.NothingDue && reason == "" { // nobody has to approve it, so the reviewer need not be an approver
		a.reply = ""
	} else if a.refused != nil && v.note.Report.Approval.Status != report.Approved {
		a.refused.Forge = client.Repo.Instance
		a.refused.ByReview = change.State == engine.Open && h.doubt(v) == "" && isMistimed(a.refused.Kind)
		a.reply = note.ReviewRefusal(review.Author.Login, v.plan.Env, *a.refused)
	}
	return a.reply, q.audit(ctx, "review approve", a)
}

// isMistimed reports whether a review was refused only for when it was given.
func isMistimed(kind note.Kind) bool {
	return kind == note.ReviewTooEarly || kind == note.ReviewOtherCommit || kind == note.ReviewRevoked
}

func (q *request) approveByReview(ctx context.Context, v view, review forges.Review) (answer, error) {
	if q.change.State == engine.Merged { // the review is older, and the note has moved on
		q.change.State = engine.Open
	} else if shown, err := noteShows(ctx, q.client, q.change.Number, v); err != nil || !shown {
		return v.refusal(note.ReviewNoHistory), err
	}
	a, err := q.approveAmong(ctx, []openGate{q.pullGate(v.policy, v.plan)}, repository.ReviewNote(review))
	if a.refused != nil && a.refused.Kind == note.Revoked {
		a = v.refusal(note.ReviewRevoked)
	}
	return a, err
}

// refusal offers the view's approve line.
func (v view) refusal(kind note.Kind) answer {
	r := v.plan.Report
	return refusal(kind, note.Refused{Op: r.Op, Gate: r.Gate, Now: r.Digest, Sources: v.plan.Shown.Hash(), Plan: new(note.PlanOf(v.note)), RunURL: v.note.RunURL})
}
