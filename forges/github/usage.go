package github

import (
	"context"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// Usage implements forges.Metered.
func (c *Conn) Usage() forges.Usage { return c.meter.Usage() }

// ListComments implements forges.CommentLister.
func (c *Conn) ListComments(ctx context.Context, repo engine.Repo, number int) ([]forges.Comment, error) {
	return c.onPull(ctx, repo, number, plainComments)
}

// ListCommitComments implements forges.CommentLister.
func (c *Conn) ListCommitComments(ctx context.Context, repo engine.Repo, sha string) ([]forges.Comment, error) {
	return c.onCommit(ctx, repo, sha, plainComments)
}
