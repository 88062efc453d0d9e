package gitlab

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/green"
)

// ownPrefix begins the name of every status of ours.
const ownPrefix = "chant/"

// CheckRuns lists the jobs and external statuses of a commit, over all of its pipelines, their children and older
// attempts too. Our own statuses are left out: a pattern that requires every job would make chant wait for itself.
func (c *Conn) CheckRuns(ctx context.Context, repo engine.Repo, sha string) ([]green.CheckRun, error) {
	statuses, err := c.statuses(ctx, repo, sha)
	if err != nil {
		return nil, err
	}
	self, err := c.Self(ctx)
	if err != nil {
		return nil, err
	}
	statuses = slices.DeleteFunc(statuses, func(s *gogitlab.CommitStatus) bool {
		return s.Author.ID == self.ID && strings.HasPrefix(s.Name, ownPrefix)
	})
	if len(statuses) == 0 {
		return nil, nil
	}
	runs, scheduled, err := c.pipelines(ctx, repo, sha)
	if err != nil {
		return nil, err
	}
	for _, s := range statuses {
		run := checkRun(s)
		run.Scheduled = scheduled[s.PipelineID]
		if run.URL == "" { // a job's page has no address in this list
			run.URL, err = c.page(ctx, repo, "jobs/%d", s.ID)
			if err != nil {
				return nil, err
			}
		}
		runs = append(runs, run)
	}
	return runs, nil
}

func checkRun(s *gogitlab.CommitStatus) green.CheckRun {
	run := green.CheckRun{ID: s.ID, Name: s.Name, URL: s.TargetURL, Ref: s.Ref}
	run.Status, run.Conclusion = conclusion(s.Status)
	return run
}

// conclusion converts a job's state to a check run's status and conclusion. A manual, scheduled or unknown state has no
// conclusion. A failure that the pipeline allows still counts, because only the declaration says what may fail.
func conclusion(state string) (status, conclusion string) {
	const completed = "completed"
	switch state {
	case "success", "skipped":
		return completed, state
	case "failed":
		return completed, "failure"
	case "canceled":
		return completed, "cancelled"
	}
	return cmp.Or(state, "unknown"), ""
}

// statuses lists every job and status of a commit, oldest first.
func (c *Conn) statuses(ctx context.Context, repo engine.Repo, sha string) ([]*gogitlab.CommitStatus, error) {
	pid, err := c.commit(ctx, repo, sha)
	if err != nil {
		return nil, err
	}
	return list(fmt.Sprintf("listing the jobs and statuses of %s", sha), needsRead,
		func(o gogitlab.ListOptions) ([]*gogitlab.CommitStatus, *gogitlab.Response, error) {
			return c.client.Commits.GetCommitStatuses(pid, sha, &gogitlab.GetCommitStatusesOptions{ListOptions: o, All: new(true)}, with(ctx))
		})
}
