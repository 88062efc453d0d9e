package gitlab

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// OpenChange opens a merge request. GitLab runs a line of the body that starts with a slash as a quick action.
func (c *Conn) OpenChange(ctx context.Context, repo engine.Repo, p forges.Proposal) (engine.Change, error) {
	pid, err := c.project(ctx, repo)
	if err != nil {
		return engine.Change{}, err
	}
	what := fmt.Sprintf("opening a merge request from %s in %s", p.Branch, repo.FullName())
	mr, err := c.createMergeRequest(ctx, pid, p)
	if refused, ok := errors.AsType[*gogitlab.ErrorResponse](err); ok && refused.HasStatusCode(http.StatusConflict) {
		return engine.Change{}, &forges.Rejected{Call: what, Message: refused.Message}
	}
	if err != nil {
		return engine.Change{}, typed(what, "the scope api and the role Developer", err)
	}
	return c.change(repo, &mr.BasicMergeRequest), written(what, mr.IID)
}

// A new branch can be unknown to the API for more than half a minute.
const branchLag, longestPause = 90 * time.Second, 5 * time.Second

// createMergeRequest waits until GitLab sees the branch.
func (c *Conn) createMergeRequest(ctx context.Context, pid int64, p forges.Proposal) (*gogitlab.MergeRequest, error) {
	options := &gogitlab.CreateMergeRequestOptions{SourceBranch: &p.Branch, TargetBranch: &p.Base, Title: &p.Title, Description: &p.Body}
	end := time.Now().Add(branchLag)
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, longestPause) {
		mr, _, err := c.client.MergeRequests.CreateMergeRequest(pid, options, with(ctx))
		if !lacksBranch(err) || time.Now().After(end) {
			return mr, err
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(pause):
		}
	}
}

func lacksBranch(err error) bool {
	refused, ok := errors.AsType[*gogitlab.ErrorResponse](err)
	return ok && refused.HasStatusCode(http.StatusBadRequest) && strings.Contains(refused.Message, "source_branch: [does not exist]")
}

// ChangesFrom lists the merge requests from a branch, newest first.
func (c *Conn) ChangesFrom(ctx context.Context, repo engine.Repo, branch string) ([]engine.Change, error) {
	pid, err := c.project(ctx, repo)
	if err != nil {
		return nil, err
	}
	found, err := list(fmt.Sprintf("listing the merge requests from %s in %s", branch, repo.FullName()), needsRead,
		func(o gogitlab.ListOptions) ([]*gogitlab.BasicMergeRequest, *gogitlab.Response, error) {
			return c.client.MergeRequests.ListProjectMergeRequests(pid, &gogitlab.ListProjectMergeRequestsOptions{
				ListOptions: o, SourceBranch: &branch, OrderBy: new("created_at"), Sort: new("desc"), Scope: new("all"),
			}, with(ctx))
		})
	// The filter also matches the branches of forks.
	found = slices.DeleteFunc(found, func(mr *gogitlab.BasicMergeRequest) bool {
		return mr.SourceProjectID != pid || mr.SourceBranch != branch
	})
	return c.changes(repo, found), err
}
