package forgetest

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

func (d gitlab) pipelineRoutes() []route {
	return []route{
		{method: "GET", path: "/repository/commits/{sha}/statuses", repo: true, needs: "read", handle: d.listStatuses},
		{method: "POST", path: "/statuses/{sha}", repo: true, needs: "write", handle: d.postStatus},
		{method: "GET", path: "/repository/commits/{sha}/refs", repo: true, needs: "read", handle: d.listBranchesWith},
		{method: "GET", path: "/repository/tree", repo: true, needs: "read", handle: gitlabTree},
		{method: "GET", path: "/pipelines", repo: true, needs: "read", handle: d.listPipelines},
		{method: "POST", path: "/pipeline", repo: true, needs: "write", handle: d.createPipeline},
		{method: "GET", path: "/pipelines/{pipeline}/jobs", repo: true, needs: "read", handle: d.listJobs(false)},
		{method: "GET", path: "/pipelines/{pipeline}/bridges", repo: true, needs: "read", handle: d.listJobs(true)},
	}
}

// listStatuses lists a commit's jobs and statuses. It includes retried ones only with all=true.
func (d gitlab) listStatuses(c *call) (int, any, *APIError) {
	if !c.repo.hasCommit(c.r.Context(), c.params["sha"]) {
		return 0, nil, notFoundAs("Commit")
	}
	query := c.r.URL.Query()
	jobs := slices.DeleteFunc(d.jobsOf(c.repo, c.params["sha"]), func(j *job) bool {
		return j.in.isChild() || query.Get("all") != "true" && j.retried ||
			query.Get("name") != "" && query.Get("name") != j.name ||
			query.Get("ref") != "" && query.Get("ref") != j.in.ref ||
			query.Get("pipeline_id") != "" && query.Get("pipeline_id") != fmt.Sprint(j.in.id)
	})
	return 200, eachOf(c, jobs, d.renderJob), nil
}

func (d gitlab) postStatus(c *call) (int, any, *APIError) {
	var ask askedStatus
	if err := c.decode(&ask); err != nil {
		return 0, nil, err
	}
	ask.Name = cmp.Or(ask.Name, ask.Context, "default")
	if !slices.Contains([]string{"pending", "running", "success", "failed", "canceled", "skipped"}, ask.State) {
		return 0, nil, &APIError{Status: http.StatusBadRequest, Message: "state does not have a valid value"}
	}
	j, err := d.setStatus(c.repo, c.grant.user, c.params["sha"], ask)
	if err != nil {
		return 0, nil, err
	}
	return 201, d.renderJob(j), nil
}

func (d gitlab) renderJob(j *job) object {
	return object{
		"id": j.id, "sha": j.in.sha, "ref": j.in.ref, "status": j.state, "name": j.name,
		"target_url": textOrNull(j.target), "description": textOrNull(j.description),
		"created_at": stamp(j.created), "started_at": stamp(j.started), "finished_at": stamp(j.ended),
		"allow_failure": false, "coverage": nil, "pipeline_id": j.in.id, "author": d.renderUser(j.by),
	}
}

// renderPipeline is a pipeline as a merge request shows it.
func (d gitlab) renderPipeline(p *pipeline) any {
	if p == nil {
		return nil
	}
	return object{
		"id": p.id, "iid": p.iid, "project_id": p.repo.ID, "sha": p.sha, "ref": p.ref, "status": p.status(),
		"source": p.source, "before_sha": zeroSHA, "tag": false, "user": d.renderUser(p.by),
		"web_url":    fmt.Sprintf("%s/-/pipelines/%d", d.web(p.repo), p.id),
		"created_at": stamp(p.created), "updated_at": stamp(p.created),
	}
}

// headPipeline is a merge request's newest pipeline of its own, or else the newest
// of its source branch.
func (d gitlab) headPipeline(p *Pull) *pipeline {
	if p.head.repo != p.Repo {
		return nil
	}
	var ofBranch *pipeline
	for _, found := range slices.Backward(d.state.pipelines[p.Repo]) {
		switch {
		case found.isChild():
		case found.ref == p.mergeRef(), found.sha == p.head.sha && found.ref == p.headRef():
			return found
		case found.sha == p.head.sha && found.ref == p.head.branch:
			ofBranch = cmp.Or(ofBranch, found)
		}
	}
	return ofBranch
}

// listPipelines leaves out child pipelines, as GitLab does.
func (d gitlab) listPipelines(c *call) (int, any, *APIError) {
	list := slices.DeleteFunc(slices.Clone(d.state.pipelines[c.repo]), func(p *pipeline) bool {
		return p.isChild() || p.sha != c.r.URL.Query().Get("sha")
	})
	slices.Reverse(list)
	return 200, eachOf(c, list, func(p *pipeline) object { return d.renderPipeline(p).(object) }), nil
}

// listJobs lists either the trigger jobs of a pipeline or its other jobs.
func (d gitlab) listJobs(triggers bool) func(*call) (int, any, *APIError) {
	return func(c *call) (int, any, *APIError) {
		all := d.state.pipelines[c.repo]
		i := slices.IndexFunc(all, func(p *pipeline) bool { return p.id == c.id("pipeline") })
		if i < 0 {
			return 0, nil, notFoundAs("Pipeline")
		}
		jobs := slices.DeleteFunc(slices.Clone(all[i].jobs), func(j *job) bool { return j.external || j.retried || (j.child != nil) != triggers })
		return 200, eachOf(c, jobs, func(j *job) object {
			return object{
				"id": j.id, "name": j.name, "status": j.state, "ref": j.in.ref,
				"web_url": fmt.Sprintf("%s/-/jobs/%d", d.web(c.repo), j.id), "downstream_pipeline": d.renderPipeline(j.child),
			}
		}), nil
	}
}

func (d gitlab) listBranchesWith(c *call) (int, any, *APIError) {
	branches := slices.DeleteFunc(sortedKeys(c.repo.refs), func(name string) bool {
		return isTag(name) || !c.repo.isAncestor(d.life, c.params["sha"], c.repo.refs[name].commit)
	})
	return 200, eachOf(c, branches, func(name string) object {
		return object{"type": "branch", "name": strings.TrimPrefix(name, "refs/heads/")}
	}), nil
}
