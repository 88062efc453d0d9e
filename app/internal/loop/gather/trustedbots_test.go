package gather

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
)

func withTrustedBots(list string) (*project.Declaration, error) {
	return declare.LoadDeclaration(func(path string) ([]byte, bool, error) {
		return []byte(`{"name":"w","schema":1,"x-bot":{"plan":{"trustedBots":[` + list + `]}}}`), path == "chant.workspace.json", nil
	})
}

func TestTrustedBots(t *testing.T) {
	t.Parallel()
	base, err := withTrustedBots(`"Renovate[bot]", "project_7_bot_0a1b", "renovate-bot"`)
	if err != nil {
		t.Fatal(err)
	}
	app := engine.Actor{Login: "renovate[bot]", Bot: true}
	for name, tt := range map[string]struct {
		change engine.Change
		want   reconcile.Trigger
	}{
		"a GitHub app":              {engine.Change{Author: app, FirstTimer: true}, reconcile.PlanAlways},
		"a GitLab access token":     {engine.Change{Author: engine.Actor{Login: "project_7_bot_0a1b", Bot: true}}, reconcile.PlanAlways},
		"a Forgejo account":         {engine.Change{Author: engine.Actor{Login: "Renovate-Bot"}, FirstTimer: true}, reconcile.PlanAlways},
		"another bot":               {engine.Change{Author: engine.Actor{Login: "dependabot[bot]", Bot: true}}, reconcile.PlanOnRequest},
		"a user named like the app": {engine.Change{Author: engine.Actor{Login: "renovate"}, FirstTimer: true}, reconcile.PlanOnRequest},
		"its draft":                 {engine.Change{Author: app, Draft: true}, reconcile.PlanOnRequest},
		"its fork":                  {engine.Change{Author: app, Fork: true}, reconcile.PlanNever},
	} {
		if got, why := PullOf(tt.change).Trigger(base); got != tt.want {
			t.Errorf("%s: got %v (%s), want %v", name, got, why, tt.want)
		}
	}
	if other, err := withTrustedBots(`"renovate[bot]"`); err != nil || !project.TrustChanged(base, other) {
		t.Errorf("another list is not a change of the rules: %v", err)
	}
	for _, list := range []string{``, `"github:renovate"`, `"*"`, `"@renovate"`} {
		if _, err := withTrustedBots(list); err == nil || !strings.Contains(err.Error(), "x-bot.plan.trustedBots") {
			t.Errorf("[%s]: %v", list, err)
		}
	}
}
