package gitlab

import (
	"context"
	"fmt"
	"slices"
	"strings"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/forges"
)

const needsPipeline = "the role Developer and the right to create ci/* tags"

// StartApply creates a pipeline for the green tag. Projects may forbid pipeline
// variables, so one is only passed if it must choose among several apply jobs.
func (c *Conn) StartApply(ctx context.Context, repo engine.Repo, job forges.ApplyJob) error {
	pid, err := c.commit(ctx, repo, job.Commit)
	if err != nil {
		return err
	}
	options := &gogitlab.CreatePipelineOptions{Ref: new(green.GreenPrefix + job.Commit)}
	if job.Shared {
		options.Variables = &[]*gogitlab.PipelineVariableOptions{{Key: new("CHANT_APPLY"), Value: &job.Name}}
	}
	_, err = answered[*gogitlab.Pipeline]("starting "+job.Name, needsPipeline)(c.client.Pipelines.CreatePipeline(pid, options, with(ctx)))
	return err
}

// LastApply reads the green tag's pipelines. A list does not show their variables, so the apply
// counts as running while any apply job is. A pipeline's own status would include other jobs.
func (c *Conn) LastApply(ctx context.Context, repo engine.Repo, job forges.ApplyJob) (forges.JobRun, error) {
	pid, err := c.commit(ctx, repo, job.Commit)
	if err != nil {
		return forges.JobRun{}, err
	}
	tag := green.GreenPrefix + job.Commit
	all, err := list("listing the pipelines of "+tag, needsRead, func(o gogitlab.ListOptions) ([]*gogitlab.PipelineInfo, *gogitlab.Response, error) {
		return c.client.Pipelines.ListProjectPipelines(pid, &gogitlab.ListProjectPipelinesOptions{ListOptions: o, SHA: &job.Commit}, with(ctx))
	})
	all = slices.DeleteFunc(all, func(p *gogitlab.PipelineInfo) bool {
		return p.Ref != tag || p.Source == "push" || p.Source == "external"
	})
	if err != nil || len(all) == 0 {
		return forges.JobRun{}, err
	}
	run := forges.JobRun{ID: all[0].ID, URL: all[0].WebURL}
	for _, p := range all {
		run.Running, err = c.applying(ctx, pid, p)
		if err != nil || run.Running {
			break
		}
	}
	return run, err
}

func (c *Conn) applying(ctx context.Context, pid int64, p *gogitlab.PipelineInfo) (bool, error) {
	if _, result := conclusion(p.Status); result != "" {
		return false, nil
	}
	jobs, err := list(fmt.Sprintf("listing the jobs of pipeline %d", p.ID), needsRead, func(o gogitlab.ListOptions) ([]*gogitlab.Job, *gogitlab.Response, error) {
		return c.client.Jobs.ListPipelineJobs(pid, p.ID, &gogitlab.ListJobsOptions{ListOptions: o}, with(ctx))
	})
	return slices.ContainsFunc(jobs, func(j *gogitlab.Job) bool {
		_, result := conclusion(j.Status)
		return result == "" && j.Status != "manual" && strings.Contains(j.Name, "apply")
	}), err
}
