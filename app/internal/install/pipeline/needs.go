package pipeline

import (
	"fmt"
	"regexp"
	"slices"
)

// maxNeeds is GitLab's default limit.
const maxNeeds = 50

// parallelSuffix is what GitLab adds to the names of a parallel job, or a pattern for it.
var parallelSuffix = regexp.MustCompile(`( [\d*]+/[\d*]+|: \[.*\]|:? \*)$`)

// WaitsForStages reports whether GitLab's tick job, which tags green commits, runs after all other jobs.
func (p *pipeline) WaitsForStages() bool { return p.Needs == nil }

// tickNeeds returns the jobs that ci.green requires, or nil if they are not all known.
func (p *pipeline) tickNeeds() []string {
	g, needs := p.Workspace.Declaration.Green, []string{}
	for _, phase := range g.Require {
		for _, pattern := range g.Phases[phase].Runs {
			found := p.jobsMatching(pattern)
			if len(found) == 0 {
				return p.withoutNeeds(fmt.Sprintf("no job in %s or %s matches %q of ci.green", gitlabRoot, p.forge().dirs[0], pattern))
			}
			needs = append(needs, found...)
		}
	}
	slices.Sort(needs)
	if needs = slices.Compact(needs); len(needs) > maxNeeds {
		return p.withoutNeeds(fmt.Sprintf("ci.green requires more than %d jobs", maxNeeds))
	}
	return needs
}

func (p *pipeline) withoutNeeds(why string) []string {
	p.warn("%s, so the tick waits for all stages, and a manual job can stop it; give each manual job allow_failure: true", why)
	return nil
}

func (p *pipeline) jobsMatching(pattern string) (names []string) {
	for _, w := range p.others {
		if _, generated := HeaderOf(w.Text); generated {
			continue
		}
		for name := range w.jobs {
			if matches(pattern, name) || matches(parallelSuffix.ReplaceAllString(pattern, ""), name) {
				names = append(names, name)
			}
		}
	}
	return names
}
