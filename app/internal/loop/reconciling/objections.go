package reconciling

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/forges"
)

// reviewersWith returns the people with write permission whose last verdict on a pull request is a state.
func reviewersWith(ctx context.Context, client *repository.Client, number int, state forges.ReviewState) (logins []string, _ error) {
	list := client.Forge.Reviews
	if separate, can := client.Forge.(forges.ChangeRequests); can && state == forges.ChangesRequested {
		list = separate.ChangeRequests
	}
	reviews, err := list(ctx, client.Repo, number)
	if errors.Is(err, forges.ErrNotSupported) || posting.IsRejection(err) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("reading the reviews of #%d: %w", number, err)
	}
	last := map[string]forges.ReviewState{}
	for _, review := range reviews {
		if review.State != forges.Commented && review.State != forges.PendingReview && !review.Author.Bot {
			last[review.Author.Login] = review.State
		}
	}
	for login := range last {
		if last[login] != state {
			continue
		}
		if writer, err := repository.CanWrite(ctx, client, login); err != nil {
			return nil, err
		} else if writer {
			logins = append(logins, login)
		}
	}
	slices.Sort(logins)
	return logins, nil
}

// isMergeable reports whether a note would advise the merge.
func isMergeable(in note.Input) bool {
	return in.Report.Status == report.Planned && in.Report.Approval.Status == report.Approved
}

func reviewsTarget(number int) string { return fmt.Sprintf("reviews:%d", number) }

// ForgetReviews has the next reconciliation of a pull request read who requests changes.
func (r *Reconciler) ForgetReviews(ctx context.Context, repo engine.Repo, number int) error {
	return posting.Save(ctx, r.Poster.Posts, repo, reviewsTarget(number), rand.Text())
}

// objections reads who requests changes on an open pull request, at most once.
type objections struct {
	*Reconciler

	client *repository.Client
	number int
	read   bool
	logins []string
}

// addTo names the objectors in a note. It saves the request where nobody has reviewed and the note advises no merge.
func (o *objections) addTo(ctx context.Context, in *note.Input) error {
	if in.Report.Status != report.Planned {
		return nil
	}
	if !o.read {
		_, reviewed, err := o.Poster.Posts.Post(ctx, o.client.Repo, reviewedTarget(o.number))
		if err != nil || !reviewed && !isMergeable(*in) {
			return err
		}
		if o.logins, err = o.current(ctx, fmt.Sprint(in.Report.Head, isMergeable(*in))); err != nil {
			return err
		}
	}
	o.read, in.Objectors = true, o.logins
	return nil
}

// storedObjectors is the forge's last answer. It is valid while Key is the same.
type storedObjectors struct {
	Key    string   `json:"key"`
	Logins []string `json:"logins"`
}

// current asks the forge if the reviews or the note's state may have changed. A job gets no webhooks, so it always asks.
func (o *objections) current(ctx context.Context, state string) ([]string, error) {
	posts, repo, target := o.Poster.Posts, o.client.Repo, fmt.Sprintf("objectors:%d", o.number)
	version, versionErr := posting.Load[string](ctx, posts, repo, reviewsTarget(o.number))
	stored, err := posting.Load[storedObjectors](ctx, posts, repo, target)
	if err = errors.Join(versionErr, err); err != nil || o.Job == nil && stored.Key == version+state {
		return stored.Logins, err
	}
	logins, err := reviewersWith(ctx, o.client, o.number, forges.ChangesRequested)
	if err != nil {
		return nil, err
	}
	return logins, posting.Save(ctx, posts, repo, target, storedObjectors{version + state, logins})
}
