package github

import (
	"context"
	"net/http"
	"net/url"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// StartApply dispatches the workflow on the branch, which a cloud's OIDC policy can name.
func (c *Conn) StartApply(ctx context.Context, repo engine.Repo, job forges.ApplyJob) error {
	path, err := c.route(ctx, repo, "/actions/workflows/%s/dispatches", url.PathEscape(job.File))
	if err != nil {
		return err
	}
	body := gogithub.CreateWorkflowDispatchEventRequest{Ref: "refs/heads/" + job.Branch, Inputs: map[string]any{"green_sha": job.Commit}}
	_, err = c.do(ctx, request{"starting " + job.File, "actions:write", http.MethodPost, path, body}, nil)
	return err
}

// LastApply reads the workflow's newest dispatched run on the branch.
func (c *Conn) LastApply(ctx context.Context, repo engine.Repo, job forges.ApplyJob) (forges.JobRun, error) {
	path, err := c.route(ctx, repo, "/actions/workflows/%s/runs", url.PathEscape(job.File))
	if err != nil {
		return forges.JobRun{}, err
	}
	query := url.Values{"event": {"workflow_dispatch"}, "branch": {job.Branch}, "per_page": {"1"}}
	var page gogithub.WorkflowRuns
	if err := c.get(ctx, "listing the runs of "+job.File, "actions:read", path+"?"+query.Encode(), &page); err != nil || len(page.WorkflowRuns) == 0 {
		return forges.JobRun{}, err
	}
	run := page.WorkflowRuns[0]
	return forges.JobRun{ID: run.GetID(), Running: run.GetStatus() != "completed", URL: run.GetHTMLURL()}, nil
}
