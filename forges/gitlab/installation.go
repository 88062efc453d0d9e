package gitlab

import (
	"context"
	"slices"
	"time"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

const (
	needsMaintainer = "the scope api and the role Maintainer"
	expiryWarning   = 30 * 24 * time.Hour
)

// MissingAccess implements forges.Inspector.
func (c *Conn) MissingAccess(ctx context.Context, repo engine.Repo) (missing []forges.Access, err error) {
	token, err := answered[*gogitlab.PersonalAccessToken]("reading the token's scopes", "")(c.client.PersonalAccessTokens.GetSinglePersonalAccessToken(with(ctx)))
	if err != nil {
		return nil, err
	}
	if !slices.Contains(token.Scopes, "api") {
		return []forges.Access{{Name: "the scope api", UsedFor: "notes, statuses and pushes"}}, nil
	}
	if token.ExpiresAt != nil && time.Time(*token.ExpiresAt).Sub(c.config.Now()) < expiryWarning {
		missing = append(missing, forges.Access{Name: "a new token", UsedFor: "everything after " + token.ExpiresAt.String(), Optional: true})
	}
	self, role, err := c.ownRole(ctx, repo)
	switch {
	case err != nil:
		return nil, err
	case role == forges.Write:
		missing = append(missing, forges.Access{Name: "the role Maintainer for " + self.Login, UsedFor: "webhooks, and statuses on protected branches", Optional: true})
	case role != forges.Admin:
		missing = append(missing, forges.Access{Name: "the role Developer or Maintainer for " + self.Login, UsedFor: "statuses and pushes"})
	}
	outdated, err := c.outdated(ctx)
	return append(missing, outdated...), err
}

func (c *Conn) ownRole(ctx context.Context, repo engine.Repo) (engine.Actor, forges.Permission, error) {
	self, err := c.Self(ctx)
	if err != nil {
		return self, forges.NoAccess, err
	}
	_, role, _, err := c.granted(ctx, repo, self)
	return self, role, err
}

func (c *Conn) hooks(ctx context.Context, repo engine.Repo) (pid int64, hooks []*gogitlab.ProjectHook, err error) {
	if pid, err = c.project(ctx, repo); err != nil {
		return 0, nil, err
	}
	hooks, err = list("listing webhooks", needsMaintainer, func(o gogitlab.ListOptions) ([]*gogitlab.ProjectHook, *gogitlab.Response, error) {
		return c.client.Projects.ListProjectHooks(pid, &gogitlab.ListProjectHooksOptions{ListOptions: o}, with(ctx))
	})
	return pid, hooks, err
}

// Webhooks implements forges.Inspector.
func (c *Conn) Webhooks(ctx context.Context, repo engine.Repo) (out []forges.Webhook, err error) {
	_, hooks, err := c.hooks(ctx, repo)
	for _, h := range hooks {
		out = append(out, webhook(h))
	}
	return out, err
}

func webhook(h *gogitlab.ProjectHook) forges.Webhook {
	out := forges.Webhook{URL: h.URL, Active: h.AlertStatus == "" || h.AlertStatus == "executable"}
	for event, on := range map[string]bool{
		"Push": h.PushEvents, "Tag push": h.TagPushEvents, "Comments": h.NoteEvents,
		"Merge request": h.MergeRequestsEvents, "Pipeline": h.PipelineEvents, "Job": h.JobEvents,
	} {
		if !on {
			out.Missing = append(out.Missing, event)
		}
	}
	slices.Sort(out.Missing)
	if h.CustomWebhookTemplate != "" {
		out.Faults = append(out.Faults, "it has a custom template")
	}
	if h.PushEventsBranchFilter != "" && h.PushEventsBranchFilter != "*" && h.BranchFilterStrategy != "all_branches" {
		out.Faults = append(out.Faults, "it has the branch filter "+h.PushEventsBranchFilter)
	}
	return out
}

// EnsureWebhook implements forges.WebhookWriter. It replaces the webhook, which also ends a pause after failures.
func (c *Conn) EnsureWebhook(ctx context.Context, repo engine.Repo, url, secret string) (forges.Webhook, error) {
	pid, old, err := c.hooks(ctx, repo)
	if err != nil {
		return forges.Webhook{}, err
	}
	on := new(true)
	made, err := answered[*gogitlab.ProjectHook]("creating the webhook", needsMaintainer)(c.client.Projects.AddProjectHook(pid, &gogitlab.AddProjectHookOptions{
		Name: new("chant"), URL: &url, Token: &secret, EnableSSLVerification: on,
		PushEvents: on, TagPushEvents: on, NoteEvents: on, MergeRequestsEvents: on, PipelineEvents: on, JobEvents: on,
	}, with(ctx)))
	if err != nil {
		return forges.Webhook{}, err
	}
	for _, h := range old {
		if h.URL != url {
			continue
		}
		if _, err := c.client.Projects.DeleteProjectHook(pid, h.ID, with(ctx)); err != nil {
			return forges.Webhook{}, typed("deleting the previous webhook", needsMaintainer, err)
		}
	}
	return webhook(made), nil
}

// RemoveTag implements forges.TagRemover.
func (c *Conn) RemoveTag(ctx context.Context, repo engine.Repo, name string) error {
	pid, err := c.project(ctx, repo)
	if err != nil {
		return err
	}
	if _, err := c.client.Tags.DeleteTag(pid, name, with(ctx)); err != nil {
		return typed("deleting the tag "+name, needsMaintainer, err)
	}
	return nil
}
