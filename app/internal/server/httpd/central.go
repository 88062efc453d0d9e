package httpd

import (
	"strings"

	"github.com/chant-bot/chant/app/internal/server/inventory"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/engine/project"
)

// ruled lists the central rules for a repository's page.
func (w wording) ruled(envs []inventory.Ruled) (all []pages.Ruled) {
	for _, env := range envs {
		shown := pages.Ruled{Env: env.Env, Stopped: env.Stopped}
		for _, rule := range env.Rules {
			shown.Rules = append(shown.Rules, pages.CentralRule{Name: rule.Name, Requires: w.requires(rule), Contact: rule.Contact, WarnOnly: rule.WarnOnly})
		}
		all = append(all, shown)
	}
	return all
}

func (w wording) requires(rule project.CentralRule) string {
	return rule.Requires(func(people []string) string { return strings.Join(w.names(people), " or ") })
}
