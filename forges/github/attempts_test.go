package github_test

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/github"
)

// canned answers by the end of the path, and with 403 for any other.
type canned map[string]string

func (c canned) RoundTrip(r *http.Request) (*http.Response, error) {
	status, body := http.StatusForbidden, `{"message": "Resource not accessible by integration"}`
	for suffix, text := range c {
		if strings.HasSuffix(r.URL.Path, suffix) {
			status = http.StatusOK
			body = text
		}
	}
	return &http.Response{StatusCode: status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body)), Request: r}, nil
}

func TestPlaceholdersOfAnEarlierAttemptAreDropped(t *testing.T) {
	t.Parallel()
	const template, plain = "validate ${{ matrix.dir }}", "test"
	var checks []string
	for i, c := range [][2]string{{template, "skipped"}, {plain, "skipped"}, {"docs", "skipped"}, {"validate app", "success"}, {"test (1)", "success"}} {
		checks = append(checks, fmt.Sprintf(`{"id": %d, "name": %q, "status": "completed", "conclusion": %q, "check_suite": {"id": 5}, "app": {"slug": "github-actions"}}`, i+1, c[0], c[1]))
	}
	for name, c := range map[string]struct {
		run     string
		skipped []string
	}{
		"a second attempt":           {`"run_attempt": 2, "status": "completed"`, []string{"docs"}},
		"one that has not ended":     {`"run_attempt": 2, "status": "in_progress"`, []string{template, plain, "docs"}},
		"the first attempt":          {`"run_attempt": 1, "status": "completed"`, []string{template, plain, "docs"}},
		"no permission for attempts": {"", []string{plain, "docs"}},
	} {
		api := canned{
			"/check-runs":   `{"check_runs": [` + strings.Join(checks, ",") + `]}`,
			"/check-suites": `{"check_suites": [{"id": 5, "head_branch": "main"}]}`,
			"/runs/9/jobs":  `{"jobs": [{"name": "docs"}, {"name": "validate app"}, {"name": "test (1)"}]}`,
		}
		if c.run != "" {
			api["/actions/runs"] = `{"workflow_runs": [{"id": 9, "check_suite_id": 5, "workflow_id": 1, ` + c.run + `}]}`
		}
		forge := connect(t, github.Config{Instance: instance, Token: "test", Transport: api}).Installation(0)
		var skipped []string
		for _, r := range must(forge.CheckRuns(t.Context(), engine.Repo{Instance: instance, Owner: "acme", Name: "infra"}, strings.Repeat("a", 40)))(t) {
			if r.Conclusion == "skipped" {
				skipped = append(skipped, r.Name)
			}
		}
		if !slices.Equal(skipped, c.skipped) {
			t.Errorf("%s: %q are skipped, want %q", name, skipped, c.skipped)
		}
	}
}
