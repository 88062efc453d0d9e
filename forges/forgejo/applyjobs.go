package forgejo

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// runPages bounds the search for a workflow's run among those of the repository.
const runPages = 10

// StartApply dispatches the workflow on the branch.
func (c *Conn) StartApply(ctx context.Context, repo engine.Repo, job forges.ApplyJob) error {
	found, err := c.now(ctx, repo)
	if err != nil {
		return err
	}
	client, err := c.sdk(ctx)
	if err != nil {
		return err
	}
	option := gitea.CreateActionWorkflowDispatchOption{Ref: "refs/heads/" + job.Branch, Inputs: map[string]string{"green_sha": job.Commit}}
	if _, resp, err := client.DispatchRepoActionWorkflow(found.Owner.UserName, found.Name, job.File, option, false); err != nil {
		return typed(request{"starting " + job.File, "write access to Actions, and the workflow enabled"}, resp, err)
	}
	return nil
}

// actionRun has the fields of both servers. The client library knows only Gitea's.
type actionRun struct {
	ID       int64  `json:"id"`
	Status   string `json:"status"`
	URL      string `json:"html_url"`
	Workflow string `json:"workflow_id"` // Forgejo: the file
	Path     string `json:"path"`        // Gitea: FILE@REF
}

// LastApply reads the workflow's newest dispatched run. It needs Forgejo 12 or Gitea 1.25.
func (c *Conn) LastApply(ctx context.Context, repo engine.Repo, job forges.ApplyJob) (forges.JobRun, error) {
	for page := 1; page <= runPages; page++ {
		runs, err := under(ctx, c, repo, func(owner, name string) ([]actionRun, error) { return c.dispatched(ctx, owner, name, page) })
		if err != nil || len(runs) == 0 {
			return forges.JobRun{}, err
		}
		for _, run := range runs { // newest first
			if file, _, _ := strings.Cut(run.Path, "@"); cmp.Or(run.Workflow, path.Base(file)) == job.File {
				ended := slices.Contains([]string{"completed", "success", "failure", "cancelled", "skipped"}, run.Status)
				return forges.JobRun{ID: run.ID, Running: !ended, URL: c.absolute(run.URL)}, nil
			}
		}
	}
	return forges.JobRun{}, nil
}

func (c *Conn) dispatched(ctx context.Context, owner, name string, page int) ([]actionRun, error) {
	r := request{"listing workflow runs", "access to Actions; on Gitea, add it to the Owners team"}
	address := fmt.Sprintf("%s%srepos/%s/%s/actions/runs?event=workflow_dispatch&limit=%d&page=%d", c.root, apiPath, owner, name, pageSize, page)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, typed(r, nil, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, typed(r, &gitea.Response{Response: resp}, errors.New(resp.Status))
	}
	var body struct {
		Runs []actionRun `json:"workflow_runs"`
	}
	if err := json.NewDecoder(resp.Body).Decode(&body); err != nil {
		return nil, typed(r, nil, err)
	}
	return body.Runs, nil
}
