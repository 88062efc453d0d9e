package github

import (
	"context"
	"errors"
	"net/http"
	"net/url"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges/transport"
)

// AppPermission is a permission that the app asks for.
type AppPermission struct {
	Name, Level, UsedFor string
	Optional             bool
}

// AppPermissions lists the app's permissions by their API names. A name is listed again if a higher level is optional.
func AppPermissions() []AppPermission {
	return []AppPermission{
		{"metadata", "read", "approvers' permissions", false},
		{"contents", "write", "reading code, and pushing the ledger, tags and leases", false},
		{"pull_requests", "write", "notes and reviews", false},
		{"issues", "write", "comments", false},
		{"statuses", "write", "chant/plan and chant/apply", false},
		{"checks", "read", "green commits", false},
		{"checks", "write", "the check run " + engine.DetailsCheck + ", with errors on their lines", true},
		{"actions", "read", "the workflow and trigger of a check", true},
		{"merge_queues", "read", "merge queues", true},
		{"members", "read", "teams in approvers", true},
	}
}

// AppEvents lists the app's subscriptions. Every app gets installation and
// installation_repositories, and GitHub rejects a manifest that names them.
func AppEvents() []string {
	return []string{
		"pull_request", "pull_request_review", "pull_request_review_comment", "issue_comment", "commit_comment",
		"push", "create", "delete", "check_run", "check_suite", "status", "workflow_run", "merge_group", "repository",
	}
}

// Registration is an app that was created from a manifest. GitHub reveals its secrets once.
type Registration struct {
	ID            int64  `json:"id"`
	HTMLURL       string `json:"html_url"`
	PEM           string `json:"pem"`
	WebhookSecret string `json:"webhook_secret"`
	ClientID      string `json:"client_id"`
	ClientSecret  string `json:"client_secret"`
}

// ConvertManifest exchanges the code of the manifest flow for the new app. It needs no credentials in c.
func ConvertManifest(ctx context.Context, c Config, code string) (Registration, error) {
	var app Registration
	api, err := apiURL(c)
	if err != nil {
		return app, err
	}
	c.Timeout = defaultTimeout
	all := &Connections{config: c, api: api}
	conn := all.newConn(0, transport.Bound(http.DefaultTransport, maxBody), staticToken(""))
	_, err = conn.do(ctx, request{"completing the app's registration", "", http.MethodPost, "app-manifests/" + url.PathEscape(code) + "/conversions", nil}, &app)
	if failed, ok := errors.AsType[*url.Error](err); ok {
		err = failed.Err // the address contains the code, which is still valid
	}
	if err == nil && (app.ID == 0 || app.PEM == "") {
		err = errors.New("completing the app's registration: the response has no ID or key")
	}
	return app, err
}

// Installed lists the repositories of all the app's installations.
func (all *Connections) Installed(ctx context.Context) (repos []engine.Repo, err error) {
	if all.app == nil {
		return all.Installation(0).Installed(ctx)
	}
	installations, err := list[*gogithub.Installation](ctx, all.app, "listing installations", "", "app/installations", nil)
	if err != nil {
		return nil, err
	}
	for _, in := range installations {
		if in.SuspendedAt != nil {
			continue
		}
		more, err := all.Installation(in.GetID()).Installed(ctx)
		if err != nil {
			return nil, err
		}
		repos = append(repos, more...)
	}
	return repos, nil
}
