package doctor

import (
	"strings"

	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/project"
)

// enforced returns the server's rules that hold in an environment.
func (r *repository) enforced(env string) []project.CentralRule {
	return r.Config.RulesOf(r.listed, r.repo).In(env).Enforced().Requirements()
}

// centralRules reports the environments that cannot apply under the server's rules. It is silent without any.
func (r *repository) centralRules() (out []finding) {
	var ruled []string
	for _, env := range r.envs() {
		if len(env.Central) > 0 {
			ruled = append(ruled, env.Name)
		}
		for _, o := range central.Obstacles(env, r.workspace.Declaration.Identity, env.Central) {
			out = append(out, failed("%s, so nothing applies in %s", o.Message, env.Name).fixBy("%s", o.Fix))
		}
	}
	if len(out) == 0 && len(ruled) > 0 {
		return []finding{passed("the declaration fits the server's rules in %s", strings.Join(ruled, ", "))}
	}
	return out
}
