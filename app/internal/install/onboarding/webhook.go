package onboarding

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// EnsureWebhook leaves a repository, or the GitHub App, with one webhook for the server.
func EnsureWebhook(ctx context.Context, forge forges.Forge, repo engine.Repo, c *config.Config) error {
	at := slices.IndexFunc(c.Forges(), func(f config.Connection) bool { return f.Instance == repo.Instance })
	if at < 0 {
		return fmt.Errorf("creating the webhook: %w", forges.ErrNotSupported)
	}
	hook, err := forge.EnsureWebhook(ctx, repo, c.ExternalURL+"/webhooks/"+string(repo.Instance.Kind), string(c.Forges()[at].Secrets()[0]))
	if _, rejected := errors.AsType[*forges.Rejected](err); rejected {
		return fmt.Errorf("%w; check the external URL, and that the forge may send webhooks to private addresses", err)
	}
	if err == nil && len(hook.Missing) > 0 {
		return fmt.Errorf("the forge created the webhook without the events %s; add them there, or upgrade the forge", strings.Join(hook.Missing, ", "))
	}
	return err
}
