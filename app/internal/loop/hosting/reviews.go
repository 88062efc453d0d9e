package hosting

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/unread"
	"github.com/chant-bot/chant/forges"
)

// ListedReview returns what is needed to match a review with the webhook that announced it.
func ListedReview(r forges.Review) unread.Review {
	return unread.Review{ID: r.ID, Author: r.Author.ID, At: r.At}
}

// ReviewersWith returns the users with write permission whose latest review of a pull request has a state.
func ReviewersWith(ctx context.Context, client *repository.Client, number int, state forges.ReviewState) (logins []string, _ error) {
	list := client.Forge.Reviews
	if separate, can := client.Forge.(forges.ChangeRequests); can && state == forges.ChangesRequested {
		list = separate.ChangeRequests
	}
	reviews, err := list(ctx, client.Repo, number)
	if errors.Is(err, forges.ErrNotSupported) || IsRejection(err) {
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

// UnreadFact stores a repository's unread.List.
func UnreadFact() Fact[unread.List] { return NewFact[unread.List]("unread") }

// UnreadEditor changes the list of comments and reviews that webhooks have announced and the server has not read.
type UnreadEditor interface {
	// EditUnread replaces the list atomically, and reconciles the pull requests and branches that it blocks.
	EditUnread(ctx context.Context, repo engine.Repo, edit func(unread.List) unread.List) error
}

// Unread returns what webhooks have announced and the server has not read. A job has no webhooks.
func (h *Host) Unread(ctx context.Context, repo engine.Repo) (unread.List, error) {
	return UnreadFact().Load(ctx, h.Facts, repo)
}
