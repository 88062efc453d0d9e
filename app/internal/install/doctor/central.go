package doctor

import (
	"context"
	"strings"

	"github.com/chant-bot/chant/app/internal/rules/impact"
	source "github.com/chant-bot/chant/app/internal/source/repository"
	"github.com/chant-bot/chant/engine/project"
)

// enforced returns the server's rules that hold in an environment.
func (r *repository) enforced(env string) []project.CentralRule {
	return r.Config.RulesOf(r.listed, r.repo).In(env).Enforced().Requirements()
}

// centralRules reports the environments that cannot apply under the server's rules. It is silent without any.
func (r *repository) centralRules(ctx context.Context) (out []finding) {
	var ruled []string
	for _, env := range r.envs() {
		if len(env.Central) > 0 {
			ruled = append(ruled, env.Name)
		}
		hidden, err := source.HiddenTeams(ctx, r.forge, r.repo.Instance, env.Central)
		if err != nil {
			out = append(out, unchecked("%v", err))
		}
		for _, o := range hidden {
			out = append(out, failed("%s, so it cannot count their approvals or waivers in %s", o.Message, env.Name).fixBy("%s", o.Fix))
		}
		for _, o := range impact.Obstacles(env, r.workspace.Declaration.Identity, env.Central) {
			out = append(out, failed("%s, so nothing applies in %s", o.Message, env.Name).fixBy("%s", o.Fix))
		}
	}
	if len(out) == 0 && len(ruled) > 0 {
		return []finding{passed("the declaration fits the server's rules in %s", strings.Join(ruled, ", "))}
	}
	return out
}
