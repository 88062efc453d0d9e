package github

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/forges"
)

// maxCheckPages is where reading check runs gives up.
const maxCheckPages = 50

// ownPrefix starts the context of chant's statuses. The account cannot identify them:
// in a CI job, chant shares it with every other workflow.
const ownPrefix = "chant/"

// CheckRuns lists the check runs and commit statuses of a commit, older attempts too, without chant's own.
func (c *Conn) CheckRuns(ctx context.Context, repo engine.Repo, sha string) ([]green.CheckRun, error) {
	if err := checkSHA(sha); err != nil {
		return nil, err
	}
	path, err := c.route(ctx, repo, "/commits/%s/check-runs", sha)
	if err != nil {
		return nil, err
	}
	// Statuses are read first, so that one set after a check failed is never seen without that check.
	statuses, err := c.statusChecks(ctx, repo, sha)
	if err != nil {
		return nil, err
	}
	var listed []*gogithub.CheckRun
	query := url.Values{"filter": {"all"}}
	err = c.pages(ctx, "listing the check runs of "+sha, "checks:read", path, query, maxCheckPages, func(data json.RawMessage) error {
		var page gogithub.ListCheckRunsResults
		if err := json.Unmarshal(data, &page); err != nil {
			return err
		}
		listed = append(listed, slices.DeleteFunc(page.CheckRuns, isOwnCheck)...)
		return nil
	})
	if err != nil {
		return nil, err
	}
	runs, err := c.withWorkflows(ctx, repo, sha, listed)
	if err != nil {
		return nil, err
	}
	return append(runs, statuses...), nil
}

// statusChecks lists commit statuses as checks. A token that may read only check runs sees none.
func (c *Conn) statusChecks(ctx context.Context, repo engine.Repo, sha string) ([]green.CheckRun, error) {
	path, err := c.route(ctx, repo, "/commits/%s/statuses", sha)
	if err != nil {
		return nil, err
	}
	statuses, err := list[*gogithub.RepoStatus](ctx, c, "listing the statuses of "+sha, "statuses:read", path, nil)
	if err != nil && !notGranted(err) {
		return nil, err
	}
	var runs []green.CheckRun
	for _, s := range statuses {
		if strings.HasPrefix(s.GetContext(), ownPrefix) {
			continue
		}
		run := green.CheckRun{
			ID: s.GetID(), Name: s.GetContext(), Status: "in_progress", URL: s.GetTargetURL(),
			Source: fmt.Sprintf("status by %d", s.GetCreator().GetID()),
		}
		if s.GetState() != string(forges.StatusPending) {
			run.Status, run.Conclusion = "completed", s.GetState()
		}
		runs = append(runs, run)
	}
	return runs, nil
}

func checkRun(r *gogithub.CheckRun) green.CheckRun {
	return green.CheckRun{
		ID: r.GetID(), Name: r.GetName(), Status: r.GetStatus(), Conclusion: r.GetConclusion(), URL: r.GetHTMLURL(),
		Source: strconv.FormatInt(r.GetApp().GetID(), 10),
	}
}

// SetStatus writes a commit status.
func (c *Conn) SetStatus(ctx context.Context, repo engine.Repo, sha string, s forges.Status) error {
	if err := checkSHA(sha); err != nil {
		return err
	}
	path, err := c.route(ctx, repo, "/statuses/%s", sha)
	if err != nil {
		return err
	}
	body := &gogithub.RepoStatus{
		State: new(string(s.State)), Context: &s.Context, Description: &s.Description,
	}
	if s.TargetURL != "" { // an empty one is refused
		body.TargetURL = &s.TargetURL
	}
	what := fmt.Sprintf("setting status %s on %s", s.Context, sha)
	var made gogithub.RepoStatus
	if _, err := c.do(ctx, request{what, "statuses:write", http.MethodPost, path, body}, &made); err != nil {
		return err
	}
	return written(what, made.GetID())
}

// Status reads the newest status of one context; case makes no difference to
// GitHub.
func (c *Conn) Status(ctx context.Context, repo engine.Repo, sha, name string) (forges.Status, error) {
	if err := checkSHA(sha); err != nil {
		return forges.Status{}, err
	}
	path, err := c.route(ctx, repo, "/commits/%s/status", sha)
	if err != nil {
		return forges.Status{}, err
	}
	var found *gogithub.RepoStatus
	what := "reading the statuses of " + sha
	err = c.pages(ctx, what, "statuses:read", path, nil, maxPages, func(data json.RawMessage) error {
		var page gogithub.CombinedStatus
		if err := json.Unmarshal(data, &page); err != nil {
			return err
		}
		for _, s := range page.Statuses {
			if strings.EqualFold(s.GetContext(), name) {
				found = s
			}
		}
		return nil
	})
	if err != nil {
		return forges.Status{}, err
	}
	if found == nil {
		return forges.Status{}, fmt.Errorf("%s: none of %s: %w", what, name, forges.ErrNotFound)
	}
	return forges.Status{
		Context: found.GetContext(), State: forges.StatusState(found.GetState()),
		Description: found.GetDescription(), TargetURL: found.GetTargetURL(),
	}, nil
}

// written returns an error unless the response to a write has an ID. It has none if a redirect dropped the write.
func written(what string, id int64) error {
	if id <= 0 {
		return fmt.Errorf("%s: GitHub's response has no ID", what)
	}
	return nil
}
