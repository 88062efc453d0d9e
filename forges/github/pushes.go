package github

import (
	"context"
	"fmt"
	"iter"
	"net/url"
	"slices"
	"strings"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/internal/people"
)

type activity struct {
	Before string         `json:"before"`
	After  string         `json:"after"`
	Actor  *gogithub.User `json:"actor"`
}

// Pushes implements forges.Pushes. The log has only that branch, so its first page is enough.
func (c *Conn) Pushes(ctx context.Context, repo engine.Repo, branch string) iter.Seq2[forges.Push, error] {
	return people.Pushes(func(int) ([]forges.Push, bool, error) {
		base, err := c.route(ctx, repo, "")
		if err != nil {
			return nil, false, err
		}
		pushes, err := c.activity(ctx, base, branch)
		return pushes, false, err
	})
}

// PullPushes implements forges.PullPushes. A branch's name can be used again, so the log may have other pull requests too.
func (c *Conn) PullPushes(ctx context.Context, change engine.Change) ([]forges.Push, error) {
	pull, err := c.pull(ctx, change.Repo, change.Number)
	if err != nil || pull.GetHead().GetRepo() == nil { // a deleted fork
		return nil, err
	}
	base, err := repoPath(c.repo(pull.GetHead().GetRepo()))
	if err != nil {
		return nil, err
	}
	pushes, err := c.activity(ctx, base, pull.GetHead().GetRef())
	if head := slices.IndexFunc(pushes, func(p forges.Push) bool { return p.After == change.Head }); head >= 0 {
		pushes = pushes[head:]
	}
	if creation := slices.IndexFunc(pushes, func(p forges.Push) bool { return p.Before == "" }); creation >= 0 {
		pushes = pushes[:creation+1]
	}
	return pushes, err
}

// activity returns the newest pushes to a branch of the repository at a path of the API.
func (c *Conn) activity(ctx context.Context, repo, branch string) ([]forges.Push, error) {
	query := url.Values{"ref": {"refs/heads/" + branch}, "per_page": {fmt.Sprint(perPage)}}
	var log []activity
	what := fmt.Sprintf("reading who pushed to %s of %s", branch, strings.TrimPrefix(repo, "repos/"))
	if err := c.get(ctx, what, "contents:read", repo+"/activity?"+query.Encode(), &log); err != nil {
		return nil, err
	}
	var pushes []forges.Push
	for _, a := range log {
		if isZero(a.After) { // the branch was deleted
			continue
		}
		push := forges.Push{After: a.After, By: actor(a.Actor)}
		if !isZero(a.Before) {
			push.Before = a.Before
		}
		pushes = append(pushes, push)
	}
	return pushes, nil
}

func isZero(sha string) bool { return strings.Trim(sha, "0") == "" }
