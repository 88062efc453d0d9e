package github

import (
	"context"
	"net/http"
	"strconv"
	"time"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

const (
	// grantAge is how long it is cached that the app may write checks, in case the webhook about a change is lost.
	grantAge = 24 * time.Hour
	// denialAge is how long it is cached that the app may not. It outlasts a token that was made before the permission
	// was granted.
	denialAge = time.Hour
)

// checksGrant caches whether an installation may write check runs.
type checksGrant struct {
	write bool
	until time.Time
}

func (c *Conn) setChecksGrant(write bool, age time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checks = checksGrant{write, c.all.config.Now().Add(age)}
}

// CanWriteChecks implements forges.CheckWriter. Only an app can.
func (c *Conn) CanWriteChecks(ctx context.Context) (bool, error) {
	c.mu.Lock()
	known := c.checks
	c.mu.Unlock()
	if c.all.app == nil || c.all.config.Now().Before(known.until) {
		return known.write, nil
	}
	g, err := c.granted(ctx)
	if err != nil {
		return false, err
	}
	write := g.Permissions["checks"] == "write"
	c.setChecksGrant(write, grantAge)
	return write, nil
}

// CreateCheck implements forges.CheckWriter.
func (c *Conn) CreateCheck(ctx context.Context, repo engine.Repo, sha string, check forges.Check) error {
	if err := checkSHA(sha); err != nil {
		return err
	}
	path, err := c.route(ctx, repo, "/check-runs")
	if err != nil {
		return err
	}
	what := "creating a check run on " + sha
	var made gogithub.CheckRun
	_, err = c.do(ctx, request{what, "checks:write", http.MethodPost, path, checkBody(sha, check)}, &made)
	if notGranted(err) {
		c.setChecksGrant(false, denialAge)
	}
	if err != nil {
		return err
	}
	return written(what, made.GetID())
}

func checkBody(sha string, check forges.Check) gogithub.CreateCheckRunOptions {
	body := gogithub.CreateCheckRunOptions{
		Name: engine.DetailsCheck, HeadSHA: sha, Status: new("completed"), Conclusion: new("neutral"),
		Output: &gogithub.CheckRunOutput{Title: &check.Title, Summary: &check.Summary},
	}
	if check.Failed {
		body.Conclusion = new("failure")
	}
	if check.Number > 0 { // webhooks do not list the pull requests of forks
		body.ExternalID = new(strconv.Itoa(check.Number))
	}
	if check.URL != "" {
		body.DetailsURL = &check.URL
	}
	if check.PlanAgain {
		body.Actions = []*gogithub.CheckRunAction{{Label: "Plan again", Description: "Plan this pull request again", Identifier: engine.PlanAgainAction}}
	}
	for _, a := range check.Annotations {
		body.Output.Annotations = append(body.Output.Annotations, &gogithub.CheckRunAnnotation{
			Path: &a.Path, StartLine: &a.Line, EndLine: &a.Line, AnnotationLevel: new("failure"), Title: &a.Title, Message: &a.Message,
		})
	}
	return body
}

// isOwnCheck reports whether a check run is chant's. It goes by name, because a CI job does not know the server's app.
func isOwnCheck(r *gogithub.CheckRun) bool {
	return r.GetName() == engine.DetailsCheck && !ofActions(r)
}
