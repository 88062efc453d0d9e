package scaffold

import (
	"cmp"
	"regexp"
	"slices"

	"github.com/chant-bot/chant/engine/project"
)

// stages are the names whose order is a convention, earliest first.
var stages = []*regexp.Regexp{
	regexp.MustCompile(`^(development|develop|devel|dev|non-?prod(uction)?)$`),
	regexp.MustCompile(`^(testing|test|tst|qa|sit|integration)$`),
	regexp.MustCompile(`^(staging|stage|stg|uat|pre-?prod(uction)?)$`),
	production,
}

// stageOf returns an index of stages, or -1.
func stageOf(env string) int {
	return slices.IndexFunc(stages, func(stage *regexp.Regexp) bool { return stage.MatchString(env) })
}

func byStage(a, b string) int { return cmp.Or(cmp.Compare(stageOf(a), stageOf(b)), cmp.Compare(a, b)) }

// predecessor returns the environment of the nearest earlier stage that has exactly one, or "".
func predecessor(env string, others []string) string {
	for stage := stageOf(env) - 1; stage >= 0; stage-- {
		if found := slices.DeleteFunc(slices.Clone(others), func(name string) bool { return stageOf(name) != stage }); len(found) == 1 {
			return found[0]
		}
	}
	return ""
}

// envOrder returns the "after" of new environments. Declared ones that have no order get no follower.
func (s *scanner) envOrder(added []string) map[string]string {
	declared := s.existing.envs()
	if len(declared) > 1 && !slices.ContainsFunc(declared, func(e project.Env) bool { return e.After != "" }) {
		return nil
	}
	others := slices.Clone(added)
	for _, e := range declared {
		if e.ApplyOnMerge && e.Branch == s.result.Branch {
			others = append(others, e.Name)
		}
	}
	after := map[string]string{}
	needed := s.neededEarlier()
	for _, env := range added {
		if !needed[env] {
			after[env] = predecessor(env, others)
		}
	}
	return after
}

// neededEarlier returns the environments whose outputs an earlier stage reads. If one waited for its reader, neither could apply.
func (s *scanner) neededEarlier() map[string]bool {
	envOf := map[string]string{}
	for _, r := range s.result.Roots {
		envOf[r.Name] = r.Env
	}
	needed := map[string]bool{}
	for _, r := range s.result.Roots {
		for _, name := range r.Follows {
			if stage := stageOf(r.Env); stage >= 0 && stage < stageOf(envOf[name]) {
				needed[envOf[name]] = true
			}
		}
	}
	return needed
}
