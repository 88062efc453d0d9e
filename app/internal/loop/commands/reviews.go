package commands

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/gather"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/publish"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// TakeReviews records or refuses each approving review in the environments with approveOnReview. It lists them on the forge,
// so a lost or repeated webhook changes nothing.
func (h Handler) TakeReviews(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View) error {
	views = slices.DeleteFunc(slices.Clone(views), func(v pullview.View) bool { return v.ReviewKey() == "" })
	if len(views) == 0 {
		return nil
	}
	reviews, err := plainReviews(ctx, client, change.Number)
	for _, review := range reviews {
		err = errors.Join(err, h.takeReview(ctx, client, change, views, review))
	}
	return err
}

// plainReviews returns the approving reviews of users. It leaves out those whose text is a command, which is run instead.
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
		byChant := r.Author.ID == self.ID && !client.SharedAccount
		return r.Author.Bot || byChant || aboutApproval(r.Body, self)
	}), nil
}

// aboutApproval reports whether a text approves, revokes, or gets a "Not run" reply.
func aboutApproval(text string, self engine.Actor) bool {
	parsed := command.Parse(text, appName(self))
	return len(parsed.Near) > 0 || slices.ContainsFunc(parsed.Commands, isGateCommand)
}

// takeReview decides one review at every gate, and replies at most once.
func (h Handler) takeReview(ctx context.Context, client *repository.Client, change engine.Change, views []pullview.View, review forges.Review) error {
	var replies []string
	handled := map[hosting.Fact[publish.History]]publish.History{}
	for _, v := range views {
		fact := publish.HistoryFact(change.Number, v)
		shown, err := fact.Load(ctx, h.Facts, client.Repo)
		if err != nil {
			return err
		}
		if slices.Contains(shown.Handled, review.ID) {
			continue
		}
		reply, err := h.reviewAt(ctx, client, change, v, review, &shown)
		if rejected, ok := git.Forbidden(err); ok {
			return errors.Join(err, h.reviewRejected(ctx, client, change.Number, review, rejected))
		} else if err != nil {
			return err
		}
		if reply != "" {
			replies = append(replies, reply)
		}
		shown.Handled = append(shown.Handled, review.ID)
		handled[fact] = shown
	}
	if len(replies) > 0 {
		marker := fmt.Sprintf(repository.CommentMarker+"review:%d:%s -->", change.Number, review.ID)
		if err := h.Poster.Once(ctx, client, change.Number, marker, strings.Join(replies, "\n")); err != nil {
			return err
		}
	}
	for fact, shown := range handled {
		if err := fact.Save(ctx, h.Facts, client.Repo, shown); err != nil {
			return err
		}
	}
	if len(handled) == 0 {
		return nil
	}
	return h.write().ResolveRetried(ctx, client, change.Number, rejectedReviewMarker(change.Number, review))
}

func rejectedReviewMarker(number int, review forges.Review) string {
	return fmt.Sprintf(repository.CommentMarker+"review:%d:%s:rejected -->", number, review.ID)
}

// reviewRejected says once that a review's approval could not be pushed. The review stays unhandled, so it is tried again.
func (h Handler) reviewRejected(ctx context.Context, client *repository.Client, number int, review forges.Review, rejected *git.Rejected) error {
	marker := rejectedReviewMarker(number, review)
	text := "**The review by " + note.Inline(review.Author.Login) + " is not recorded yet.** " + gather.BlockedByPush(gather.RejectionOf(rejected)).Details
	return h.Poster.Once(ctx, client, number, marker, text)
}

// reviewAt decides and audits a review at one gate, like a comment with the note's approve line.
func (h Handler) reviewAt(ctx context.Context, client *repository.Client, change engine.Change, v pullview.View, review forges.Review, shown *publish.History) (reply string, err error) {
	lines, err := gather.GateLines(ctx, client, v.Plan.Project, v.Plan.Report.Op)
	if err != nil || slices.ContainsFunc(lines, func(l gate.Record) bool {
		return l.Environment == v.Plan.Env && (l.Note == repository.ReviewNote(review) || l.URL == review.URL)
	}) {
		return "", err
	}
	q := &request{
		Handler: h, client: client, change: change, branch: change.BaseBranch, cmd: command.Command{Digest: v.Plan.Report.Digest},
		comment: forges.Comment{Author: review.Author, URL: review.URL, CreatedAt: review.At},
	}
	reason := shown.Refuses(v, review)
	a := refusalIn(v, reason)
	if reason == "" {
		a, err = q.approveByReview(ctx, v, review)
		if err != nil {
			return "", err
		}
	}
	a.digest = v.Plan.Report.Digest
	if v.Plan.NothingDue && reason == "" { // an empty plan needs no approval, so do not reply
		a.reply = ""
	} else if a.refused != nil && v.Note.Report.Approval.Status != report.Approved {
		a.refused.Forge = client.Repo.Instance
		a.refused.ByReview = change.State == engine.Open && shown.Doubt(v) == "" && isMistimed(a.refused.Kind)
		a.reply = note.ReviewRefusal(review.Author.Login, v.Plan.Env, *a.refused)
	}
	return a.reply, q.audit(ctx, "review approve", a)
}

// isMistimed reports whether a review was refused only for when it was given.
func isMistimed(kind note.Kind) bool {
	return kind == note.ReviewTooEarly || kind == note.ReviewOtherCommit || kind == note.ReviewRevoked
}

func (q *request) approveByReview(ctx context.Context, v pullview.View, review forges.Review) (answer, error) {
	if q.change.State == engine.Merged { // the review predates the merge, so treat the pull request as open
		q.change.State = engine.Open
	} else if shown, err := q.write().NoteShows(ctx, q.client, q.change.Number, v); err != nil || !shown {
		return refusalIn(v, note.ReviewNoHistory), err
	}
	a, err := q.approveAmong(ctx, []openGate{q.pullGate(v.Policy, v.Plan)}, repository.ReviewNote(review))
	if a.refused != nil && a.refused.Kind == note.Revoked {
		a = refusalIn(v, note.ReviewRevoked)
	}
	return a, err
}

// refusalIn returns a refusal that suggests the approve line of a view's plan.
func refusalIn(v pullview.View, kind note.Kind) answer {
	r := v.Plan.Report
	return refusal(kind, note.Refused{Op: r.Op, Gate: r.Gate, Now: r.Digest, Sources: v.Plan.Shown.Hash(), Plan: new(note.PlanOf(v.Note)), RunURL: v.Note.RunURL})
}
