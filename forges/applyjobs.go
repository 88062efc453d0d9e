package forges

import (
	"context"

	"github.com/chant-bot/chant/engine"
)

// ApplyJob names the apply jobs of one generated pipeline.
type ApplyJob struct {
	Name   string // of the pipeline, such as chant-pr-prod
	File   string // name of the workflow file; GitLab has none
	Branch string
	Commit string // the green commit to apply
	// Shared means that the repository has other generated pipelines, which must not start too.
	Shared bool
}

// JobRun is a workflow run or a pipeline. A later one has a higher ID.
type JobRun struct {
	ID      int64
	Running bool // also true while queued
	URL     string
}

// ApplyJobs runs a generated pipeline's apply in CI.
type ApplyJobs interface {
	StartApply(ctx context.Context, repo engine.Repo, job ApplyJob) error
	// LastApply returns the newest run that was started on request, or the zero JobRun.
	// It may be the run of another commit.
	LastApply(ctx context.Context, repo engine.Repo, job ApplyJob) (JobRun, error)
}
