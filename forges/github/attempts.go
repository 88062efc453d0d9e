package github

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

func noVerdict(r *gogithub.CheckRun) bool {
	return r.GetConclusion() == "skipped" || r.GetConclusion() == "cancelled"
}

// withoutPlaceholders drops the jobs that an earlier attempt never started and a later one has under other
// names. GitHub lists a skipped matrix or called workflow as one job, under its unexpanded name.
func (c *Conn) withoutPlaceholders(ctx context.Context, repo engine.Repo, listed []*gogithub.CheckRun, suites map[int64]suite) ([]*gogithub.CheckRun, error) {
	latest := map[int64][]string{} // the names in a suite's last attempt
	var kept []*gogithub.CheckRun
	for _, r := range listed {
		id := r.GetCheckSuite().GetID()
		later := func(same func(name string) bool) bool {
			return slices.ContainsFunc(listed, func(l *gogithub.CheckRun) bool {
				return l.GetCheckSuite().GetID() == id && l.GetID() > r.GetID() && same(l.GetName())
			})
		}
		if !ofActions(r) || !noVerdict(r) || later(func(name string) bool { return name == r.GetName() }) {
			kept = append(kept, r)
			continue
		}
		names, read := latest[id]
		if run := suites[id].repeated; !read && run != 0 {
			var err error
			if names, err = c.lastAttempt(ctx, repo, run); err != nil {
				return nil, err
			}
			latest[id] = names
		}
		superseded := len(names) > 0 && !slices.Contains(names, r.GetName())
		if suites[id].workflow == 0 { // the attempts cannot be read
			superseded = later(func(name string) bool { return expands(r.GetName(), name) })
		}
		if !superseded {
			kept = append(kept, r)
		}
	}
	return kept, nil
}

// expands reports whether a name is a template with its expressions filled in. A template without
// text around them could be any job.
func expands(template, name string) bool {
	first, last := strings.Index(template, "${{"), strings.LastIndex(template, "}}")
	if first < 0 || last < first {
		return false
	}
	prefix, suffix := template[:first], template[last+len("}}"):]
	return prefix+suffix != "" && strings.HasPrefix(name, prefix) && strings.HasSuffix(name, suffix) && !strings.Contains(name, "${{")
}

// lastAttempt returns the names of a workflow run's jobs, with those that a partial re-run took over.
func (c *Conn) lastAttempt(ctx context.Context, repo engine.Repo, run int64) (names []string, _ error) {
	path, err := c.route(ctx, repo, "/actions/runs/%d/jobs", run)
	if err != nil {
		return nil, err
	}
	what := fmt.Sprintf("listing the jobs of workflow run %d", run)
	err = c.pages(ctx, what, "actions:read", path, url.Values{"filter": {"latest"}}, maxCheckPages, func(data json.RawMessage) error {
		var page gogithub.Jobs
		err := json.Unmarshal(data, &page)
		for _, job := range page.Jobs {
			names = append(names, job.GetName())
		}
		return err
	})
	if errors.Is(err, forges.ErrNotFound) { // the run was deleted
		return nil, nil
	}
	return names, err
}
