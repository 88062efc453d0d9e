package github

import (
	"context"
	"fmt"
	"iter"
	"net/url"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/people"
)

var _ forges.Pushes = (*Conn)(nil)

type activity struct {
	Before string         `json:"before"`
	After  string         `json:"after"`
	Actor  *gogithub.User `json:"actor"`
}

// Pushes implements forges.Pushes. The log has only that branch, so its first page is enough.
func (c *Conn) Pushes(ctx context.Context, repo engine.Repo, branch string) iter.Seq2[forges.Push, error] {
	return people.Pushes(func(int) ([]forges.Push, bool, error) {
		path, err := c.route(ctx, repo, "/activity")
		if err != nil {
			return nil, false, err
		}
		query := url.Values{"ref": {"refs/heads/" + branch}, "per_page": {fmt.Sprint(perPage)}}
		var log []activity
		what := fmt.Sprintf("reading who pushed to %s of %s", branch, repo.FullName())
		if err := c.get(ctx, what, "contents:read", path+"?"+query.Encode(), &log); err != nil {
			return nil, false, err
		}
		pushes := make([]forges.Push, len(log))
		for i, a := range log {
			pushes[i] = forges.Push{Before: a.Before, After: a.After, By: actor(a.Actor)}
		}
		return pushes, false, nil
	})
}
