package forgejo

import (
	"context"
	"errors"
	"slices"
	"strings"

	"code.gitea.io/sdk/gitea"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

const needsAdmin = "administrator of the repository, with the scope write:repository"

var (
	hookEvents = []string{"push", "delete", "pull_request", "pull_request_sync", "pull_request_comment", "pull_request_review"}
	// Each server ignores the names that it does not know.
	checkEvents = []string{"status", "workflow_run", "action_run_success", "action_run_failure", "action_run_recover"}
)

// MissingAccess implements forges.Inspector. A token cannot read its own scopes, so each write
// scope is tried on ID 0, which no object has: the server checks the scope before it answers 404.
func (c *Conn) MissingAccess(ctx context.Context, repo engine.Repo) (missing []forges.Access, err error) {
	var errs []error
	try := func(need forges.Access, err error) {
		if refusal, denied := errors.AsType[*forges.Forbidden](err); denied && refusal.Advice == "" {
			missing = append(missing, need)
		} else if !errors.Is(err, forges.ErrNotFound) {
			errs = append(errs, err)
		}
	}
	self, err := c.Self(ctx)
	if err != nil {
		try(forges.Access{Name: "the scope read:user", UsedFor: "identifying chant's account"}, err)
		return missing, errors.Join(errs...)
	}
	level, err := c.Permission(ctx, repo, self.Login)
	if err != nil {
		return nil, err
	}
	if level != forges.Admin {
		missing = append(missing, forges.Access{Name: "administrator access for " + self.Login, UsedFor: "reading the permissions of authors and approvers"})
	} else {
		_, err = write(ctx, c, repo, request{"checking a scope", ""}, func(client *gitea.Client, owner, name string) (struct{}, *gitea.Response, error) {
			resp, err := client.EditRepoHook(owner, name, 0, gitea.EditHookOption{})
			return struct{}{}, resp, err
		})
		try(forges.Access{Name: "the scope write:repository", UsedFor: "statuses and pushes"}, err)
	}
	_, err = write(ctx, c, repo, request{"checking a scope", ""}, func(client *gitea.Client, owner, name string) (*gitea.Comment, *gitea.Response, error) {
		return client.EditIssueComment(owner, name, 0, gitea.EditIssueCommentOption{Body: "scope check"})
	})
	try(forges.Access{Name: "the scope write:issue", UsedFor: "notes and approvals"}, err)
	return missing, errors.Join(errs...)
}

func (c *Conn) hooks(ctx context.Context, repo engine.Repo) ([]*gitea.Hook, error) {
	return every(ctx, c, repo, request{"listing webhooks", needsAdmin}, func(client *gitea.Client, owner, name string, at gitea.ListOptions) ([]*gitea.Hook, *gitea.Response, error) {
		return client.ListRepoHooks(owner, name, gitea.ListHooksOptions{ListOptions: at})
	})
}

// Webhooks implements forges.Inspector.
func (c *Conn) Webhooks(ctx context.Context, repo engine.Repo) (out []forges.Webhook, err error) {
	hooks, err := c.hooks(ctx, repo)
	for _, h := range hooks {
		out = append(out, webhook(h))
	}
	return out, err
}

func webhook(h *gitea.Hook) forges.Webhook {
	out := forges.Webhook{URL: h.Config["url"], Active: h.Active}
	has := func(event string) bool { return slices.Contains(h.Events, event) }
	for _, event := range hookEvents {
		// Forgejo lists the review event by its outcomes.
		if !has(event) && !has(event+"_approved") {
			out.Missing = append(out.Missing, event)
		}
	}
	if !slices.ContainsFunc(checkEvents, has) {
		out.MissingOptional = []string{"status"}
	}
	if h.Config["content_type"] != "json" {
		out.Faults = append(out.Faults, "its content type is not application/json")
	}
	if strings.Trim(h.BranchFilter, "*") != "" {
		out.Faults = append(out.Faults, "it has the branch filter "+h.BranchFilter)
	}
	return out
}

// EnsureWebhook implements forges.WebhookWriter. An edit cannot change a secret, so it replaces the webhook.
func (c *Conn) EnsureWebhook(ctx context.Context, repo engine.Repo, url, secret string) (forges.Webhook, error) {
	old, err := c.hooks(ctx, repo)
	if err != nil {
		return forges.Webhook{}, err
	}
	made, err := write(ctx, c, repo, request{"creating the webhook", needsAdmin}, func(client *gitea.Client, owner, name string) (*gitea.Hook, *gitea.Response, error) {
		return client.CreateRepoHook(owner, name, gitea.CreateHookOption{
			Type: gitea.HookTypeGitea, Active: true, BranchFilter: "*", Events: slices.Concat(hookEvents, checkEvents),
			Config: map[string]string{"url": url, "content_type": "json", "secret": secret},
		})
	})
	if err != nil {
		return forges.Webhook{}, err
	}
	for _, h := range old {
		if h.Config["url"] != url {
			continue
		}
		_, err := write(ctx, c, repo, request{"deleting the previous webhook", needsAdmin}, func(client *gitea.Client, owner, name string) (struct{}, *gitea.Response, error) {
			resp, err := client.DeleteRepoHook(owner, name, h.ID)
			return struct{}{}, resp, err
		})
		if err != nil && !errors.Is(err, forges.ErrNotFound) { // the helper call reports 204 as not found
			return forges.Webhook{}, err
		}
	}
	return webhook(made), nil
}

// CreateOAuthApp registers an OAuth application under the token's account.
func (c *Conn) CreateOAuthApp(ctx context.Context, callback string) (id, secret string, err error) {
	app, err := call(ctx, c, request{"creating an OAuth application", "scope write:user"}, func(client *gitea.Client) (*gitea.Oauth2, *gitea.Response, error) {
		return client.CreateOauth2(gitea.CreateOauth2Option{Name: "chant", ConfidentialClient: true, RedirectURIs: []string{callback}})
	})
	if err != nil {
		return "", "", err
	}
	return app.ClientID, app.ClientSecret, nil
}
