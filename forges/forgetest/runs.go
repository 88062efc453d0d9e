package forgetest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// Run is a workflow run or pipeline that was started through the API. It runs until End.
type Run struct {
	ID       int64
	Workflow string            // file name; "" on GitLab
	Ref      string            // branch or tag
	Inputs   map[string]string // variables on GitLab

	repo       *Repo
	by         *User
	sha        string
	conclusion string
	job        *job // on GitLab
}

// Runs lists the runs that were started through the API, oldest first.
func (r *Repo) Runs() []*Run {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	return slices.Clone(r.runs)
}

// CancelOnDispatch makes a dispatch cancel the workflow's earlier dispatched runs, as Gitea 1.25 does.
func (r *Repo) CancelOnDispatch() {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	r.settings.dispatchCancels = true
}

// Conclusion is how the run ended, or "".
func (run *Run) Conclusion() string {
	run.repo.f.mu.Lock()
	defer run.repo.f.mu.Unlock()
	return run.conclusion
}

// End ends the run with "success" or "failure". The event's sender is the account that started it.
func (run *Run) End(conclusion string) {
	r := run.repo
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	run.conclusion = conclusion
	switch d := r.f.dialect.(type) {
	case github:
		r.f.publish(r, d.about("workflow_run", r, run.by, object{"action": "completed", "workflow_run": run.render()}))
	case gitlab:
		run.job.state = strings.Replace(conclusion, "failure", "failed", 1)
		r.f.publish(r, d.pipelineMessage(event{repo: r, by: run.by}, run.job.in))
	case forgejo:
		name := "action_run_" + conclusion
		r.f.publish(r, message{event: name, precise: name, payload: object{"action": conclusion, "run": run.render()}})
	}
}

// render has the format of GitHub or of Forgejo 12.
func (run *Run) render() object {
	o := object{"id": run.ID, "event": "workflow_dispatch", "html_url": fmt.Sprintf("%s/%s/actions/runs/%d", run.repo.f.URL(), run.repo.fullName(), run.ID)}
	running, ended := "in_progress", "completed"
	if d, ok := run.repo.f.dialect.(forgejo); ok {
		running, ended = "running", run.conclusion
		o["workflow_id"], o["prettyref"], o["commit_sha"], o["repository"] = run.Workflow, run.Ref, run.sha, d.renderRepo(run.repo)
	} else {
		o["head_branch"], o["head_sha"], o["conclusion"] = run.Ref, run.sha, textOrNull(run.conclusion)
	}
	if o["status"] = ended; run.conclusion == "" {
		o["status"] = running
	}
	return o
}

func (c *call) newRun(ref string, inputs map[string]string) (*Run, *APIError) {
	c.params["ref"] = strings.TrimPrefix(ref, "refs/heads/")
	sha, err := c.commitParam()
	return &Run{ID: c.f.nextID(), Workflow: c.params["workflow"], Ref: c.params["ref"], Inputs: inputs, repo: c.repo, by: c.grant.user, sha: sha}, err
}

func dispatchWorkflow(c *call) (int, any, *APIError) {
	var ask struct {
		Ref    string
		Inputs map[string]string
	}
	if err := c.decode(&ask); err != nil {
		return 0, nil, err
	}
	run, refused := c.newRun(ask.Ref, ask.Inputs)
	if refused != nil {
		return 0, nil, refused
	}
	dirs := []string{".github"}
	if d, ok := c.f.dialect.(forgejo); ok {
		dirs = d.family.workflowDirs
	}
	for _, dir := range dirs {
		if id, err := c.repo.resolve(c.r.Context(), run.sha+":"+dir+"/workflows/"+run.Workflow); err == nil && id != "" {
			for _, earlier := range c.repo.runs {
				if c.repo.settings.dispatchCancels && earlier.conclusion == "" && earlier.Workflow == run.Workflow && earlier.Ref == run.Ref {
					earlier.conclusion = "cancelled"
				}
			}
			c.repo.runs = append(c.repo.runs, run)
			return http.StatusNoContent, nil, nil
		}
	}
	return 0, nil, notFound()
}

func listDispatched(c *call) (int, any, *APIError) {
	file := c.params["workflow"]
	runs := slices.DeleteFunc(slices.Clone(c.repo.runs), func(run *Run) bool { return file != "" && run.Workflow != file })
	slices.Reverse(runs)
	return http.StatusOK, object{"total_count": len(runs), "workflow_runs": eachOf(c, runs, (*Run).render)}, nil
}

func (d gitlab) createPipeline(c *call) (int, any, *APIError) {
	var ask struct {
		Ref       string
		Variables []struct{ Key, Value string }
	}
	if err := c.decode(&ask); err != nil {
		return 0, nil, err
	}
	run, refused := c.newRun(ask.Ref, map[string]string{})
	if refused != nil {
		return 0, nil, &APIError{Status: http.StatusBadRequest, Message: "Reference not found"}
	}
	if id, err := c.repo.resolve(c.r.Context(), run.sha+":.gitlab-ci.yml"); err != nil || id == "" {
		return 0, nil, &APIError{Status: http.StatusBadRequest, Message: "Missing CI config file"}
	}
	for _, v := range ask.Variables {
		run.Inputs[v.Key] = v.Value
	}
	p := d.newPipeline(c.repo, run.by, run.sha, run.Ref, "api")
	run.ID, run.job, p.origin = p.id, d.newJob(p, run.by, "apply"), Origin{Ref: run.Ref}
	run.job.state = "running"
	c.repo.runs = append(c.repo.runs, run)
	return http.StatusCreated, d.renderPipeline(p), nil
}
