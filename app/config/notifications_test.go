package config

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestNotificationSettings(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`{slackUrl: "env:SLACK", events: [drift]}`:                     "<nil>",
		`{webhookUrl: "env:SLACK", webhookSecret: hunter2-0123456789}`: "<nil>",
		`{slackUrl: "hooks.test/hunter2"}`:                             "notifications.slackUrl: want the https address",
		`{webhookUrl: "https://ops.test/hunter2"}`:                     "notifications.webhookSecret: want at least 16",
		`{webhookSecret: hunter2-0123456789}`:                          "has no effect without notifications.webhookUrl",
		`{events: [drift]}`:                                            "notifications.events: has no effect",
		`{slackUrl: "env:SLACK", events: [apply]}`:                     `"apply" is unknown; use applied, failed`,
	} {
		c, v := Default(), &validator{}
		if err := errors.Join(yaml.Unmarshal([]byte(text), &c.Notifications), errors.Join(resolve(c.secrets, "", map[string]string{"SLACK": "https://hooks.test/hunter2"})...)); err != nil {
			t.Fatal(err)
		}
		c.Notifications.validate(v)
		if got := fmt.Sprint(errors.Join(v.errs...)); !strings.Contains(got, want) || strings.Contains(got+c.Redacted(), "hunter2") {
			t.Errorf("%s: got %s, want %s and no secret", text, got, want)
		}
	}
}
