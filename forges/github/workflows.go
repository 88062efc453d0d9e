package github

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/forges"
)

// suite is a check suite of GitHub Actions, which makes one for each workflow run.
type suite struct {
	ref       string
	workflow  int64 // 0 if unknown
	scheduled bool
	repeated  int64 // the ID of the workflow run, if it was run again and has ended
}

func ofActions(r *gogithub.CheckRun) bool { return r.GetApp().GetSlug() == "github-actions" }

func notGranted(err error) bool {
	var forbidden *forges.Forbidden
	return errors.As(err, &forbidden)
}

// withWorkflows converts check runs and adds the workflow and ref to those of Actions.
func (c *Conn) withWorkflows(ctx context.Context, repo engine.Repo, sha string, listed []*gogithub.CheckRun) ([]green.CheckRun, error) {
	suites := map[int64]suite{}
	unknown := func(r *gogithub.CheckRun) bool {
		_, known := suites[r.GetCheckSuite().GetID()]
		return ofActions(r) && !known
	}
	if slices.ContainsFunc(listed, unknown) {
		if err := c.readWorkflowRuns(ctx, repo, sha, suites); err != nil && !notGranted(err) && !errors.Is(err, forges.ErrNotFound) {
			return nil, err
		}
	}
	if slices.ContainsFunc(listed, unknown) {
		if err := c.readSuites(ctx, repo, sha, suites); err != nil {
			return nil, err
		}
	}
	listed, err := c.withoutPlaceholders(ctx, repo, listed, suites)
	if err != nil {
		return nil, err
	}
	var runs []green.CheckRun
	for _, r := range listed {
		run, id := checkRun(r), r.GetCheckSuite().GetID()
		switch s := suites[id]; {
		case !ofActions(r):
		case s.workflow != 0:
			run.Workflow, run.Ref, run.Scheduled = fmt.Sprintf("workflow %d", s.workflow), s.ref, s.scheduled
		case ranElsewhere(r, listed, suites):
			continue
		default: // assume another workflow, so that no failure is hidden
			run.Workflow, run.Ref = fmt.Sprintf("suite %d", id), s.ref
		}
		runs = append(runs, run)
	}
	return runs, nil
}

// ranElsewhere reports whether a job that neither passed nor failed also ran for another branch, later or with success.
// For example, a job may be skipped in the merge queue and run on the default branch.
func ranElsewhere(r *gogithub.CheckRun, listed []*gogithub.CheckRun, suites map[int64]suite) bool {
	ref := func(r *gogithub.CheckRun) string { return suites[r.GetCheckSuite().GetID()].ref }
	return noVerdict(r) && slices.ContainsFunc(listed, func(other *gogithub.CheckRun) bool {
		counts := other.GetID() > r.GetID() || other.GetConclusion() == "success"
		return ofActions(other) && other.GetName() == r.GetName() && counts && ref(other) != ref(r) && !green.IsTag(ref(other))
	})
}

func (c *Conn) readWorkflowRuns(ctx context.Context, repo engine.Repo, sha string, suites map[int64]suite) error {
	path, err := c.route(ctx, repo, "/actions/runs")
	if err != nil {
		return err
	}
	query := url.Values{"head_sha": {sha}, "exclude_pull_requests": {"true"}}
	return c.pages(ctx, "listing the workflow runs of "+sha, "actions:read", path, query, maxCheckPages, func(data json.RawMessage) error {
		var page gogithub.WorkflowRuns
		if err := json.Unmarshal(data, &page); err != nil {
			return err
		}
		for _, r := range page.WorkflowRuns {
			s := suite{ref: r.GetHeadBranch(), workflow: r.GetWorkflowID(), scheduled: r.GetEvent() == "schedule"}
			if r.GetRunAttempt() > 1 && r.GetStatus() == "completed" {
				s.repeated = r.GetID()
			}
			suites[r.GetCheckSuiteID()] = s
		}
		return nil
	})
}

// readSuites adds the refs of the remaining suites. It needs no Actions permission.
func (c *Conn) readSuites(ctx context.Context, repo engine.Repo, sha string, suites map[int64]suite) error {
	path, err := c.route(ctx, repo, "/commits/%s/check-suites", sha)
	if err != nil {
		return err
	}
	return c.pages(ctx, "listing the check suites of "+sha, "checks:read", path, nil, maxCheckPages, func(data json.RawMessage) error {
		var page gogithub.ListCheckSuiteResults
		if err := json.Unmarshal(data, &page); err != nil {
			return err
		}
		for _, s := range page.CheckSuites {
			if _, known := suites[s.GetID()]; !known {
				suites[s.GetID()] = suite{ref: s.GetHeadBranch()}
			}
		}
		return nil
	})
}
