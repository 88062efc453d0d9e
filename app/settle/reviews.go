package settle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/usecase"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// takeReviews gives each approving review its outcome in the environments with
// approveOnReview. It reads the forge, so a lost or repeated webhook changes nothing.
func (s *Settler) takeReviews(ctx context.Context, site *usecase.Site, change engine.Change, views []view) error {
	views = slices.DeleteFunc(slices.Clone(views), func(v view) bool { return v.showing() == "" })
	if len(views) == 0 {
		return nil
	}
	reviews, err := plainReviews(ctx, site, change.Number)
	for _, review := range reviews {
		err = errors.Join(err, s.takeReview(ctx, site, change, views, review))
	}
	return err
}

// plainReviews are people's approving reviews, without those whose text is handled as a command.
func plainReviews(ctx context.Context, site *usecase.Site, number int) ([]forges.Review, error) {
	reviews, err := repository.ApprovingReviews(ctx, site.Forge, site.Repo, number)
	if err != nil || len(reviews) == 0 {
		return nil, err
	}
	self, err := site.Forge.Self(ctx)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(reviews, func(r forges.Review) bool {
		return r.Author.Bot || r.Author.ID == self.ID && !site.SharedAccount || aboutApproval(r.Body, self)
	}), nil
}

// aboutApproval reports whether a text approves, revokes, or gets a "Not run" reply.
func aboutApproval(text string, self engine.Actor) bool {
	parsed := command.Parse(text, strings.TrimSuffix(self.Login, "[bot]"))
	return len(parsed.Near) > 0 || slices.ContainsFunc(parsed.Commands, func(c command.Command) bool {
		return c.Verb == command.Approve || c.Verb == command.Revoke
	})
}

// takeReview decides one review at every gate, and replies at most once.
func (s *Settler) takeReview(ctx context.Context, site *usecase.Site, change engine.Change, views []view, review forges.Review) error {
	var replies []string
	handled := map[string]history{}
	for _, v := range views {
		target := historyTarget(change.Number, v)
		h, err := loadPost[history](ctx, s.Poster.Posts, site.Repo, target)
		if err != nil {
			return err
		}
		if slices.Contains(h.Handled, review.ID) {
			continue
		}
		reply, err := s.reviewAt(ctx, site, change, v, review, h.refuses(v, review))
		if err != nil {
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
		if err := s.Poster.Once(ctx, site, change.Number, marker, strings.Join(replies, "\n")); err != nil {
			return err
		}
	}
	for target, h := range handled {
		if err := savePost(ctx, s.Poster.Posts, site.Repo, target, h); err != nil {
			return err
		}
	}
	return nil
}

// reviewAt decides and audits a review at one gate. reason is the history's objection, if any.
func (s *Settler) reviewAt(ctx context.Context, site *usecase.Site, change engine.Change, v view, review forges.Review, reason note.Kind) (reply string, err error) {
	if recorded, err := inLedger(ctx, site, v, review); err != nil || recorded {
		return "", err
	}
	a := v.refusal(reason)
	if reason == "" {
		if a, err = s.approveByReview(ctx, site, change, v, review); err != nil {
			return "", err
		}
	}
	row := AuditRow{
		Actor: site.Repo.Instance.Principal(review.Author.Login), Action: "review approve",
		Digest: v.plan.Report.Digest, Rule: a.rule, Result: a.result(), Detail: review.URL,
	}
	if a.refused != nil && v.note.Report.Approval.Status != report.Approved {
		a.reply = note.ReviewRefusal(review.Author.Login, v.plan.Env, *a.refused)
	}
	if s.Reviews != nil {
		err = s.Reviews.Audit(ctx, site.Repo, row)
	}
	return a.reply, err
}

// inLedger reports whether the review already approved a plan at the view's gate.
func inLedger(ctx context.Context, site *usecase.Site, v view, review forges.Review) (bool, error) {
	snap, err := site.Snapshot(ctx)
	if err != nil {
		return false, err
	}
	lines, err := usecase.GateLines(snap, project.LedgerPrefix(v.plan.Member), v.plan.Report.Op)
	return slices.ContainsFunc(lines, func(l gate.Record) bool {
		return l.Environment == v.plan.Env && (l.Note == repository.ReviewNote(review) || l.URL == review.URL)
	}), err
}

// approveByReview treats a review as a comment with the note's approve line.
func (s *Settler) approveByReview(ctx context.Context, site *usecase.Site, change engine.Change, v view, review forges.Review) (answer, error) {
	if shown, err := noteShows(ctx, site, change.Number, v); err != nil || !shown {
		return v.refusal(note.ReviewNoHistory), err
	}
	g, err := s.pullGate(ctx, site, change, v.policy, v.plan)
	if err != nil {
		return answer{}, err
	}
	g.ledgerNote = repository.ReviewNote(review)
	comment := forges.Comment{Author: review.Author, URL: review.URL, CreatedAt: review.At}
	a, err := (&Commander{Settler: s}).approveAt(ctx, site, place{change: change}, &g, comment, command.Command{Digest: g.report.Digest})
	if a.refused != nil && a.refused.Kind == note.Revoked {
		a = v.refusal(note.ReviewRevoked)
	}
	return a, err
}

// refusal carries the view's approve line.
func (v view) refusal(kind note.Kind) answer {
	r := v.plan.Report
	return refusal(kind, note.Refused{Op: r.Op, Gate: r.Gate, Now: r.Digest, Sources: v.plan.Shown.Hash()})
}
