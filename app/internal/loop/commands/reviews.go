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
	handled := map[hosting.Fact[publish.History]]*publish.History{}
	var told []*publish.History
	for _, v := range views {
		fact := publish.HistoryFact(change.Number, v)
		shown, err := fact.Load(ctx, h.Facts, client.Repo)
		if err != nil {
			return err
		}
		if slices.Contains(shown.Handled, review.ID) {
			continue
		}
		a, err := h.reviewAt(ctx, client, change, v, review, &shown)
		if rejected, ok := git.Forbidden(err); ok {
			return errors.Join(err, h.reviewRejected(ctx, client, change.Number, review, rejected))
		} else if err != nil {
			return err
		}
		if a.reply != "" {
			replies = append(replies, a.reply)
		}
		if a.refused != nil && a.refused.ByReview && shown.Doubt(v) != "" {
			told = append(told, &shown)
		}
		shown.Handled = append(shown.Handled, review.ID)
		handled[fact] = &shown
	}
	if len(replies) > 0 {
		marker := fmt.Sprintf(repository.CommentMarker+"review:%d:%s -->", change.Number, review.ID)
		if err := h.Poster.Once(ctx, client, change.Number, marker, strings.Join(replies, "\n")); err != nil {
			return err
		}
	}
	if err := h.tell(ctx, client, change.Number, review.Author, told); err != nil {
		return err
	}
	for fact, shown := range handled {
		if err := fact.Save(ctx, h.Facts, client.Repo, *shown); err != nil {
			return err
		}
	}
	if len(handled) == 0 {
		return nil
	}
	return h.write().ResolveRetried(ctx, client, change.Number, rejectedReviewMarker(change.Number, review))
}

// tell lets a user's next review count for the plans that a reply has just shown.
func (h Handler) tell(ctx context.Context, client *repository.Client, number int, user engine.Actor, histories []*publish.History) error {
	if len(histories) == 0 {
		return nil
	}
	given, err := h.write().ReviewsSoFar(ctx, client, number)
	for _, shown := range histories {
		shown.Tell(user.ID, given)
	}
	return err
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
func (h Handler) reviewAt(ctx context.Context, client *repository.Client, change engine.Change, v pullview.View, review forges.Review, shown *publish.History) (answer, error) {
	lines, err := gather.GateLines(ctx, client, v.Plan.Project, v.Plan.Report.Op)
	if err != nil || slices.ContainsFunc(lines, func(l gate.Record) bool {
		return l.Environment == v.Plan.Env && (l.Note == repository.ReviewNote(review) || l.URL == review.URL)
	}) {
		return answer{}, err
	}
	q := &request{
		Handler: h, client: client, change: change, branch: change.BaseBranch, cmd: command.Command{Digest: v.Plan.Report.Digest},
		comment: forges.Comment{Author: review.Author, URL: review.URL, CreatedAt: review.At},
	}
	reason := shown.Refuses(v, review)
	var a answer
	if reason == "" {
		a, err = q.approveByReview(ctx, v, review)
	} else {
		a, err = q.refuseReview(ctx, v, reason)
	}
	if err != nil {
		return answer{}, err
	}
	a.digest = v.Plan.Report.Digest
	if v.Plan.NothingDue && reason == "" { // an empty plan needs no approval, so do not reply
		a.reply = ""
	} else if a.refused != nil && v.Note.Report.Approval.Status != report.Approved {
		a.refused.Forge = client.Repo.Instance
		a.refused.ByReview = change.State == engine.Open && shown.CountsAfterReply(v) && isMistimed(a.refused.Kind, shown.Doubt(v))
		a.reply = note.ReviewRefusal(review.Author.Login, v.Plan.Env, *a.refused)
	}
	return a, q.audit(ctx, "review approve", a)
}

// isMistimed reports whether a review was refused only because it may be meant for another plan, or has been revoked.
func isMistimed(kind, doubt note.Kind) bool {
	return slices.Contains([]note.Kind{note.ReviewTooEarly, note.ReviewOtherCommit, note.ReviewRevoked, doubt}, kind)
}

// refuseReview refuses a review that does not identify the view's plan. If the reviewer could not approve in any case,
// it gives that reason instead, so that the reply does not ask for a second try.
func (q *request) refuseReview(ctx context.Context, v pullview.View, kind note.Kind) (answer, error) {
	if q.change.State != engine.Open {
		return refusalIn(v, kind), nil
	}
	g := q.pullGate(v.Policy, v.Plan)
	offer, err := q.offerGate(ctx, g, gateProgress{})
	if code := offer.Refusal.Code; code == "" || code == gate.CodeNoReview {
		return refusalIn(v, kind), err
	}
	details := q.refusedAt(g)
	details.Names = offer.Refusal.Names
	return refusal(replyTo(offer.Refusal), details), err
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
	line := r.Line()
	line.Sources = v.Plan.Shown.Hash()
	return refusal(kind, note.Refused{Op: r.Op, Gate: r.Gate, Now: r.Digest, Sources: line.Sources, Code: v.Note.Codes.Of(r.Env, line), Plan: new(note.PlanOf(v.Note)), RunURL: v.Note.RunURL})
}
