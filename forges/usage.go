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

// Metered is a forge with a request budget. Its OpenChanges sets Change.Updated, which moves with comments and
// reviews. It is optional: Forgejo lacks it.
type Metered interface {
	// Usage sends no request.
	Usage() Usage
}

// CommentLister is RecentComments and CommitComments without Comment.Edited and Author.Bot, which cost extra
// requests. It is optional: Forgejo lacks it.
type CommentLister interface {
	ListComments(ctx context.Context, repo engine.Repo, number int) ([]Comment, error)
	ListCommitComments(ctx context.Context, repo engine.Repo, sha string) ([]Comment, error)
}
