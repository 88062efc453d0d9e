package config

import (
	"net/url"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/server/notify"
)

// Notifications says where the server sends its events.
type Notifications struct {
	SlackURL      Secret   `yaml:"slackUrl" help:"Address of a Slack incoming webhook. Empty: nothing is sent to Slack."`
	WebhookURL    Secret   `yaml:"webhookUrl" help:"Address that receives each event as signed JSON. Empty: none."`
	WebhookSecret Secret   `yaml:"webhookSecret" help:"Key of at least 16 characters that signs the events. Required with webhookUrl."`
	Events        []string `yaml:"events" help:"Events to send: applied, failed, waiting or drift. Default: all."`
}

func (n Notifications) validate(v *validator) {
	const key = "notifications."
	v.check(isAddress(n.SlackURL), key+"slackUrl", "want the https address that Slack shows for the incoming webhook")
	v.check(isAddress(n.WebhookURL), key+"webhookUrl", "want an http or https address")
	v.check(n.WebhookURL.IsZero() || len(n.WebhookSecret.Value()) >= minToken, key+"webhookSecret", "want at least %d characters, to sign the events", minToken)
	v.check(n.WebhookSecret.IsZero() || !n.WebhookURL.IsZero(), key+"webhookSecret", "has no effect without notifications.webhookUrl")
	v.check(len(n.Events) == 0 || !n.SlackURL.IsZero() || !n.WebhookURL.IsZero(), key+"events", "has no effect without notifications.slackUrl or notifications.webhookUrl")
	for _, event := range n.Events {
		v.check(slices.Contains(notify.Types(), event), key+"events", "%q is unknown; use %s", event, strings.Join(notify.Types(), ", "))
	}
}

// isAddress reports whether a secret is an HTTP or HTTPS URL, or is not set.
func isAddress(s Secret) bool {
	u, err := url.Parse(s.value)
	return s.IsZero() || err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != ""
}
