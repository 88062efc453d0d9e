package forges

import (
	"context"
	"time"

	"github.com/chant-bot/chant/engine"
)

// Usage is what the latest responses said about the forge's clock and rate limits.
type Usage struct {
	// Now is the forge's time at its latest response, zero if unknown.
	Now time.Time
	// Low means that only the reserve of a rate limit is left. Background work should pause.
	Low bool
}

// Metered is implemented by forges with a request budget. Their OpenChanges sets
// Change.Updated, which moves with comments and reviews.
type Metered interface {
	// Usage sends no request.
	Usage() Usage
}

// CommentLister is implemented by forges where Comment.Edited and Author.Bot cost extra
// requests. Its methods are RecentComments and CommitComments without those two fields.
type CommentLister interface {
	ListComments(ctx context.Context, repo engine.Repo, number int) ([]Comment, error)
	ListCommitComments(ctx context.Context, repo engine.Repo, sha string) ([]Comment, error)
}
