package forgejo

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// timelinePages limits the search for the push of a head that the timeline does not have yet.
const timelinePages = 20

// PullPushes implements forges.PullPushes. Unlike the feed, the timeline has those who hide their activity.
func (c *Conn) PullPushes(ctx context.Context, change engine.Change) ([]forges.Push, error) {
	entries, err := c.timeline(ctx, change)
	if err != nil {
		return nil, err
	}
	var pushes []forges.Push
	head := ""
	retargeted := false
	for _, entry := range entries {
		if entry.Type == "change_target_branch" && head == "" {
			retargeted = true
		}
		if after := headAfter(entry); after != "" {
			pushes = append(pushes, forges.Push{Before: head, After: after, By: actor(entry.Poster)})
			head = after
		}
	}
	if !retargeted || len(pushes) == 0 {
		return pushes, nil
	}
	// When the base branch changes, Gitea replaces the timeline's earlier pushes with one by the account that changed it.
	logged, err := c.fromFeed(ctx, change)
	if len(logged) == 0 {
		return pushes, err
	}
	return logged, nil
}

// timeline reads a pull request's timeline up to the push of its head. The server removes inline comments after paging,
// so an empty page is not always the last.
func (c *Conn) timeline(ctx context.Context, change engine.Change) (all []*gitea.TimelineComment, _ error) {
	r := request{fmt.Sprintf("reading who pushed to %s#%d", change.Repo.FullName(), change.Number), needsIssues}
	pushesHead := func(entry *gitea.TimelineComment) bool { return headAfter(entry) == change.Head }
	for page := 1; page <= timelinePages && !slices.ContainsFunc(all, pushesHead); page++ {
		options := gitea.ListIssueCommentOptions{ListOptions: gitea.ListOptions{Page: page, PageSize: pageSize}}
		entries, err := get(ctx, c, change.Repo, r, func(client *gitea.Client, owner, name string) ([]*gitea.TimelineComment, *gitea.Response, error) {
			return client.ListIssueTimeline(owner, name, int64(change.Number), options)
		})
		if err != nil {
			return nil, err
		}
		all = append(all, entries...)
	}
	return all, nil
}

// headAfter returns the head after the push in a timeline entry, or "" for another kind of entry. A push lists its new
// commits, oldest first, and a force push the old and the new head.
func headAfter(entry *gitea.TimelineComment) string {
	var push struct {
		Commits []string `json:"commit_ids"`
	}
	if entry.Type != "pull_push" || json.Unmarshal([]byte(entry.Body), &push) != nil || len(push.Commits) == 0 {
		return ""
	}
	return push.Commits[len(push.Commits)-1]
}

// fromFeed returns the feed's pushes to a pull request's branch, or none unless they lead to its head without a gap.
func (c *Conn) fromFeed(ctx context.Context, change engine.Change) ([]forges.Push, error) {
	r := request{fmt.Sprintf("reading %s#%d", change.Repo.FullName(), change.Number), needsRepository}
	pull, err := get(ctx, c, change.Repo, r, func(client *gitea.Client, owner, name string) (*gitea.PullRequest, *gitea.Response, error) {
		return client.GetPullRequest(owner, name, int64(change.Number))
	})
	if err != nil || pull.Head == nil {
		return nil, err
	}
	// The feed's order within a second is arbitrary.
	left := map[string]forges.Push{}
	// Name keeps the branch after it is deleted, and Ref does not.
	for push, err := range c.Pushes(ctx, change.Repo, pull.Head.Name) {
		if err != nil {
			return nil, err
		}
		left[push.After] = push
	}
	var chain []forges.Push
	for push := left[change.Head]; push.After != ""; push = left[push.Before] {
		chain = append(chain, push)
		delete(left, push.After)
	}
	if len(left) > 0 {
		return nil, nil
	}
	return chain, nil
}
