package gitlab

import (
	"context"
	"errors"
	"fmt"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/forges"
)

// childDepth is how deep GitLab nests child pipelines.
const childDepth = 2

// pipelines reads what a commit's statuses omit: the jobs of child pipelines, and
// which pipelines are scheduled.
func (c *Conn) pipelines(ctx context.Context, repo engine.Repo, sha string) (children []green.CheckRun, scheduled map[int64]bool, err error) {
	pid, err := c.commit(ctx, repo, sha)
	if err != nil {
		return nil, nil, err
	}
	all, err := list("listing the pipelines of "+sha, needsRead, func(o gogitlab.ListOptions) ([]*gogitlab.PipelineInfo, *gogitlab.Response, error) {
		return c.client.Pipelines.ListProjectPipelines(pid, &gogitlab.ListProjectPipelinesOptions{ListOptions: o, SHA: &sha}, with(ctx))
	})
	var disabled *forges.Forbidden // pipelines are disabled if a project uses only external CI
	if err != nil && !errors.As(err, &disabled) {
		return nil, nil, err
	}
	scheduled = map[int64]bool{}
	for _, p := range all { // newest first
		if p.Source == "schedule" {
			scheduled[p.ID] = true
		}
		// An hourly schedule must not cost a request for each of its runs.
		if green.IsTag(p.Ref) || p.Source == "external" || scheduled[p.ID] && len(scheduled) > 1 {
			continue
		}
		runs, err := c.childJobs(ctx, pid, p, green.CheckRun{Ref: p.Ref, Scheduled: scheduled[p.ID]}, childDepth)
		if err != nil {
			return nil, nil, err
		}
		children = append(children, runs...)
	}
	return children, scheduled, nil
}

// childJobs lists the jobs below a pipeline. The path of trigger jobs is their workflow.
func (c *Conn) childJobs(ctx context.Context, pid int64, parent *gogitlab.PipelineInfo, origin green.CheckRun, depth int) ([]green.CheckRun, error) {
	if depth == 0 {
		return nil, nil
	}
	what := fmt.Sprintf("listing the child pipelines of pipeline %d", parent.ID)
	triggers, err := list(what, needsRead, func(o gogitlab.ListOptions) ([]*gogitlab.Bridge, *gogitlab.Response, error) {
		return c.client.Jobs.ListPipelineBridges(pid, parent.ID, &gogitlab.ListJobsOptions{ListOptions: o}, with(ctx)) //nolint:staticcheck // older GitLab versions have only this route
	})
	if err != nil {
		return nil, err
	}
	var runs []green.CheckRun
	for _, trigger := range triggers {
		child, run := trigger.DownstreamPipeline, origin
		if child == nil || child.ProjectID != pid || child.SHA != parent.SHA {
			continue
		}
		run.Workflow += "/" + trigger.Name
		nested, err := c.childJobs(ctx, pid, child, run, depth-1)
		if err != nil {
			return nil, err
		}
		jobs, err := list(what, needsRead, func(o gogitlab.ListOptions) ([]*gogitlab.Job, *gogitlab.Response, error) {
			return c.client.Jobs.ListPipelineJobs(pid, child.ID, &gogitlab.ListJobsOptions{ListOptions: o}, with(ctx))
		})
		if err != nil {
			return nil, err
		}
		runs = append(runs, nested...)
		for _, job := range jobs {
			run.ID, run.Name, run.URL = job.ID, job.Name, job.WebURL
			run.Status, run.Conclusion = conclusion(job.Status)
			runs = append(runs, run)
		}
	}
	return runs, nil
}
