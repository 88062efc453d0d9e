package stagetest

import (
	"context"
	"iter"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// NoHistory is for a fake forge to embed. It knows of no pushes, approving reviews or authors of commits.
// Its other methods panic.
type NoHistory struct{ forges.Forge }

// Pushes implements forges.Forge.
func (NoHistory) Pushes(context.Context, engine.Repo, string) iter.Seq2[forges.Push, error] {
	return func(yield func(forges.Push, error) bool) { yield(forges.Push{}, forges.ErrNotFound) }
}

// PullPushes implements forges.Forge.
func (NoHistory) PullPushes(context.Context, engine.Change) ([]forges.Push, error) { return nil, nil }

// ApprovingReviews implements forges.Forge.
func (NoHistory) ApprovingReviews(context.Context, engine.Repo, int) ([]forges.Review, error) {
	return nil, nil
}

// CommitAuthors implements forges.Forge.
func (NoHistory) CommitAuthors(context.Context, engine.Repo, string) (forges.Authors, error) {
	return forges.Authors{}, forges.ErrNotSupported
}
