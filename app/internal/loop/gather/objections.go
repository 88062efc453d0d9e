package gather

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// isMergeable reports whether a note would advise the merge.
func isMergeable(in note.Input) bool {
	return in.Report.Status == report.Planned && in.Report.Approval.Status == report.Approved
}

func reviewsFact(number int) hosting.Fact[string] {
	return hosting.PullFact[string]("reviews", number)
}

// ForgetReviews has the next reconciliation of a pull request read who requests changes.
func (r Reader) ForgetReviews(ctx context.Context, repo engine.Repo, number int) error {
	return reviewsFact(number).Save(ctx, r.Facts, repo, rand.Text())
}

// Objections reads who requests changes on an open pull request, at most once.
type Objections struct {
	Reader

	Client *repository.Client
	Number int
	read   bool
	logins []string
}

// AddTo names the users who request changes in a note. It does not ask the forge if nobody has reviewed and the plan is not
// approved.
func (o *Objections) AddTo(ctx context.Context, in *note.Input) error {
	if in.Report.Status != report.Planned {
		return nil
	}
	if !o.read {
		reviewed, err := ReviewedFact(o.Number).Exists(ctx, o.Facts, o.Client.Repo)
		if err != nil || !reviewed && !isMergeable(*in) {
			return err
		}
		o.logins, err = o.current(ctx, fmt.Sprint(in.Report.Head, isMergeable(*in)))
		if err != nil {
			return err
		}
	}
	o.read = true
	in.Objectors = o.logins
	return nil
}

// storedObjectors is the forge's last answer. It is valid while Key is the same.
type storedObjectors struct {
	Key    string   `json:"key"`
	Logins []string `json:"logins"`
}

// current asks the forge if the reviews or the note's state may have changed. A job gets no webhooks, so it always asks.
func (o *Objections) current(ctx context.Context, state string) ([]string, error) {
	repo := o.Client.Repo
	fact := hosting.PullFact[storedObjectors]("objectors", o.Number)
	version, versionErr := reviewsFact(o.Number).Load(ctx, o.Facts, repo)
	stored, err := fact.Load(ctx, o.Facts, repo)
	err = errors.Join(versionErr, err)
	if err != nil || o.Job == nil && stored.Key == version+state {
		return stored.Logins, err
	}
	logins, err := hosting.ReviewersWith(ctx, o.Client, o.Number, forges.ChangesRequested)
	if err != nil {
		return nil, err
	}
	return logins, fact.Save(ctx, o.Facts, repo, storedObjectors{version + state, logins})
}

// ReviewedFact stores whether a pull request has a new review.
func ReviewedFact(number int) hosting.Fact[bool] {
	return hosting.PullFact[bool]("reviewed", number)
}

// Reviewed notes that a pull request has a new review, so that only the next reconciliation spends a request on reading it.
func (r Reader) Reviewed(ctx context.Context, repo engine.Repo, number int) error {
	return errors.Join(ReviewedFact(number).Save(ctx, r.Facts, repo, true), r.ForgetReviews(ctx, repo, number))
}
