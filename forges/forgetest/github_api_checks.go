package forgetest

import (
	"cmp"
	"hash/crc32"
	"slices"
)

func (d github) checkRoutes() []route {
	return []route{
		{method: "POST", path: "/statuses/{sha}", repo: true, needs: "statuses:write", handle: d.postStatus},
		{method: "GET", path: "/commits/{ref}/statuses", repo: true, needs: "statuses:read", handle: d.listStatuses},
		{method: "GET", path: "/commits/{ref}/status", repo: true, needs: "statuses:read", handle: d.combinedStatus},
		{method: "POST", path: "/check-runs", repo: true, needs: "checks:write", handle: d.postCheck},
		{method: "GET", path: "/commits/{ref}/check-runs", repo: true, needs: "checks:read", handle: d.listChecks},
		{method: "GET", path: "/commits/{ref}/check-suites", repo: true, needs: "checks:read", handle: d.listSuites},
		{method: "GET", path: "/actions/runs", repo: true, needs: "actions:read", handle: d.listWorkflowRuns},
		{method: "GET", path: "/actions/workflows/{workflow}/runs", repo: true, needs: "actions:read", handle: listDispatched},
		{method: "POST", path: "/actions/workflows/{workflow}/dispatches", repo: true, needs: "actions:write", handle: dispatchWorkflow},
	}
}

func (d github) postStatus(c *call) (int, any, *APIError) {
	var ask struct {
		State       string `json:"state"`
		Context     string `json:"context"`
		Description string `json:"description"`
		TargetURL   string `json:"target_url"`
	}
	if err := c.decode(&ask); err != nil {
		return 0, nil, err
	}
	s, err := c.f.addStatus(c.repo, c.params["sha"], Status{
		Context: ask.Context, State: ask.State, Description: ask.Description, TargetURL: ask.TargetURL, Creator: c.grant.user,
	})
	if err != nil {
		return 0, nil, err
	}
	return 201, d.renderStatus(c.repo, s), nil
}

func (d github) listStatuses(c *call) (int, any, *APIError) {
	sha, err := c.commitParam()
	if err != nil {
		return 0, nil, err
	}
	return 200, eachOf(c, c.repo.statusesOf(sha), func(s *status) object { return d.renderStatus(c.repo, s) }), nil
}

// combinedStatus is failure with any error or failure, pending with any
// pending or with none at all, else success.
func (d github) combinedStatus(c *call) (int, any, *APIError) {
	sha, err := c.commitParam()
	if err != nil {
		return 0, nil, err
	}
	latest := c.repo.latestStatuses(sha)
	state := "success"
	if len(latest) == 0 {
		state = "pending"
	}
	for _, s := range latest {
		switch {
		case s.State == "error" || s.State == "failure":
			state = "failure"
		case s.State == "pending" && state != "failure":
			state = "pending"
		}
	}
	return 200, object{
		"state": state, "sha": sha, "total_count": len(latest), "repository": d.renderRepo(c.repo),
		"statuses":   eachOf(c, latest, func(s *status) object { return d.renderStatus(c.repo, s) }),
		"commit_url": d.apiURL(c.repo, "/commits/"+sha), "url": d.apiURL(c.repo, "/commits/"+sha+"/status"),
	}, nil
}

// listChecks shows the latest run of each name unless asked for all.
func (d github) listChecks(c *call) (int, any, *APIError) {
	sha, err := c.commitParam()
	if err != nil {
		return 0, nil, err
	}
	list := c.repo.checksOf(sha, c.r.URL.Query().Get("filter") != "all")
	return 200, object{
		"total_count": len(list),
		"check_runs":  eachOf(c, list, func(run *checkRun) object { return d.renderCheck(c.repo, run, false) }),
	}, nil
}

// suitesOf returns one run of each check suite of a commit.
func (r *Repo) suitesOf(sha string) []*checkRun {
	runs := r.checksOf(sha, false)
	slices.SortFunc(runs, func(a, b *checkRun) int { return cmp.Compare(b.suite, a.suite) })
	return slices.CompactFunc(runs, func(a, b *checkRun) bool { return a.suite == b.suite })
}

// listSuites gives a tag's name as head_branch, as GitHub does.
func (d github) listSuites(c *call) (int, any, *APIError) {
	sha, err := c.commitParam()
	if err != nil {
		return 0, nil, err
	}
	list := c.repo.suitesOf(sha)
	return 200, object{"total_count": len(list), "check_suites": eachOf(c, list, func(run *checkRun) object {
		suite := d.renderSuite(c.repo, run)
		suite["head_branch"] = cmp.Or(run.origin.Ref, c.repo.defaultBranch)
		return suite
	})}, nil
}

func (d github) listWorkflowRuns(c *call) (int, any, *APIError) {
	list := slices.DeleteFunc(c.repo.suitesOf(c.r.URL.Query().Get("head_sha")), func(run *checkRun) bool { return run.app != nil })
	return 200, object{"total_count": len(list), "workflow_runs": eachOf(c, list, func(run *checkRun) object {
		name := cmp.Or(run.origin.Workflow, "ci")
		return object{
			"id": run.suite, "check_suite_id": run.suite, "name": name, "workflow_id": crc32.ChecksumIEEE([]byte(name)),
			"event": run.origin.event(), "head_sha": run.sha, "head_branch": cmp.Or(run.origin.Ref, c.repo.defaultBranch),
		}
	})}, nil
}
