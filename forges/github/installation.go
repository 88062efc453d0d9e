package github

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"

	gogithub "github.com/google/go-github/v62/github"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// granted is what an installation's owner has accepted, which can be less than the app asks for.
type granted struct {
	Permissions map[string]string `json:"permissions"`
	Events      []string          `json:"events"`
	TargetType  string            `json:"target_type"`
}

func (c *Conn) granted(ctx context.Context) (g granted, err error) {
	err = c.all.app.get(ctx, "reading the installation's permissions", "", fmt.Sprintf("app/installations/%d", c.id), &g)
	return g, err
}

// MissingAccess implements forges.Inspector.
func (c *Conn) MissingAccess(ctx context.Context, repo engine.Repo) ([]forges.Access, error) {
	missing, err := c.missingPermissions(ctx, repo)
	ending, unread := c.sunset(ctx, repo)
	return append(missing, ending...), cmp.Or(err, unread)
}

func (c *Conn) missingPermissions(ctx context.Context, repo engine.Repo) (missing []forges.Access, err error) {
	if c.all.app == nil {
		found, err := c.locate(ctx, repo)
		if err != nil {
			return nil, err
		}
		if push, listed := found.GetPermissions()["push"]; listed && !push {
			missing = []forges.Access{{Name: "write access", UsedFor: "statuses and pushes"}}
		}
		return missing, fmt.Errorf("listing a token's permissions: %w", forges.ErrNotSupported)
	}
	g, err := c.granted(ctx)
	if err != nil {
		return nil, err
	}
	for _, p := range AppPermissions() {
		level := g.Permissions[p.Name]
		if p.Name == "checks" && p.Optional && level == "" { // already reported as a missing required permission
			continue
		}
		if level != p.Level && level != "write" && (p.Name != "members" || g.TargetType != "User") {
			missing = append(missing, forges.Access{Name: "the permission " + p.Name + " (" + p.Level + ")", UsedFor: p.UsedFor, Optional: p.Optional})
		}
	}
	return missing, nil
}

// Webhooks implements forges.Inspector.
func (c *Conn) Webhooks(ctx context.Context, repo engine.Repo) ([]forges.Webhook, error) {
	if c.all.app == nil {
		return c.repoWebhooks(ctx, repo)
	}
	g, err := c.granted(ctx)
	if err != nil {
		return nil, err
	}
	var config gogithub.HookConfig
	if err := c.all.app.get(ctx, "reading the app's webhook", "", "app/hook/config", &config); err != nil || config.GetURL() == "" {
		return nil, err
	}
	// The API does not say whether an app's webhook is active. Only a delivery shows it.
	hook := webhook(&config, true, g.Events)
	var recent []struct {
		Status     string `json:"status"`
		StatusCode int    `json:"status_code"`
	}
	if err := c.all.app.get(ctx, "reading the app's deliveries", "", "app/hook/deliveries?per_page=1", &recent); err != nil {
		return nil, err
	}
	if len(recent) > 0 && recent[0].StatusCode/100 != 2 {
		hook.LastFailure = recent[0].Status
	}
	return []forges.Webhook{hook}, nil
}

func (c *Conn) repoWebhooks(ctx context.Context, repo engine.Repo) (out []forges.Webhook, err error) {
	path, err := repoPath(repo)
	if err != nil {
		return nil, err
	}
	hooks, err := list[*gogithub.Hook](ctx, c, "listing webhooks", "repository_hooks:read", path+"/hooks", nil)
	for _, h := range hooks {
		out = append(out, webhook(h.Config, h.GetActive(), h.Events))
	}
	return out, err
}

func webhook(config *gogithub.HookConfig, active bool, events []string) forges.Webhook {
	out := forges.Webhook{URL: config.GetURL(), Active: active}
	for _, event := range AppEvents() {
		switch {
		case slices.Contains(events, event) || slices.Contains(events, "*"):
		case event == "merge_group" || event == "workflow_run": // their permissions are optional
			out.MissingOptional = append(out.MissingOptional, event)
		default:
			out.Missing = append(out.Missing, event)
		}
	}
	if config.GetContentType() != "json" {
		out.Faults = append(out.Faults, "its content type is not application/json")
	}
	return out
}

// EnsureWebhook implements forges.WebhookWriter for an app, which has one webhook for all its repositories.
func (c *Conn) EnsureWebhook(ctx context.Context, _ engine.Repo, url, secret string) (forges.Webhook, error) {
	if c.all.app == nil {
		return forges.Webhook{}, fmt.Errorf("using a token to create a webhook: %w", forges.ErrNotSupported)
	}
	g, err := c.granted(ctx)
	if err != nil {
		return forges.Webhook{}, err
	}
	var config gogithub.HookConfig
	want := gogithub.HookConfig{URL: &url, Secret: &secret, ContentType: new("json")}
	_, err = c.all.app.do(ctx, request{"updating the app's webhook", "", http.MethodPatch, "app/hook/config", want}, &config)
	return webhook(&config, true, g.Events), err
}
