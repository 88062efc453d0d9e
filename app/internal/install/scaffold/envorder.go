package scaffold

import (
	"cmp"
	"regexp"
	"slices"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
)

// stages are the names whose order is a convention, earliest first.
var stages = []*regexp.Regexp{
	regexp.MustCompile(`^(development|develop|devel|dev|non-?prod(uction)?)\d*$`),
	regexp.MustCompile(`^(testing|test|tst|qa|sit|integration)\d*$`),
	regexp.MustCompile(`^(staging|stage|stg|uat|pre-?prod(uction)?)\d*$`),
	production,
}

// stageOf returns an index of stages, or -1. The stage may be one word of the name, as in prod-eu.
func stageOf(env string) int {
	word := envOfLabel(env)
	return slices.IndexFunc(stages, func(stage *regexp.Regexp) bool { return stage.MatchString(word) })
}

func byStage(a, b string) int { return cmp.Or(cmp.Compare(stageOf(a), stageOf(b)), cmp.Compare(a, b)) }

// predecessors returns the environments of all earlier stages, except those that another of them already waits for.
func predecessors(env string, others []string, order project.EnvOrder) []string {
	earlier := slices.DeleteFunc(slices.Clone(others), func(name string) bool { return stageOf(name) < 0 || stageOf(name) >= stageOf(env) })
	var implied []string
	for _, name := range earlier {
		implied = append(implied, order.Earlier(name)...)
	}
	return slices.SortedFunc(slices.Values(lists.Without(earlier, implied)), byStage)
}

// envOrder returns the field "after" for the new environments, which must be sorted by stage. It returns nil if several
// are declared already and none of them has an order.
func (rd *renderer) envOrder(added []string) project.EnvOrder {
	declared := rd.existing.envs()
	if len(declared) > 1 && !slices.ContainsFunc(declared, func(e project.Env) bool { return len(e.After) > 0 }) {
		return nil
	}
	order := project.EnvOrder{}
	others := slices.Clone(added)
	for _, e := range declared {
		order[e.Name] = e.After
		if e.ApplyOnMerge && e.Branch == rd.result.Branch {
			others = append(others, e.Name)
		}
	}
	needed := rd.result.neededEarlier()
	for _, env := range added {
		if !needed[env] {
			order[env] = predecessors(env, others, order)
		}
	}
	return order
}

// neededEarlier returns the environments whose outputs an earlier stage reads. If such an environment waited for the
// one that reads it, neither could apply.
func (res *findings) neededEarlier() map[string]bool {
	envOf := map[string]string{}
	for _, r := range res.Roots {
		envOf[r.Name] = r.Env
	}
	needed := map[string]bool{}
	for _, r := range res.Roots {
		for _, name := range r.Follows {
			if stage := stageOf(r.Env); stage >= 0 && stage < stageOf(envOf[name]) {
				needed[envOf[name]] = true
			}
		}
	}
	return needed
}
