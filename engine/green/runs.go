package green

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/project"
)

// IsTag reports whether ref names a green or revoked tag.
func IsTag(ref string) bool { return tagPattern.MatchString(strings.TrimPrefix(ref, "refs/tags/")) }

// withoutTagRuns drops the runs that a green or revoked tag started. If the forge does
// not name the ref, a push made after the commit passed is taken to be the tag's.
func withoutTagRuns(g project.Green, runs []CheckRun) []CheckRun {
	runs = slices.DeleteFunc(slices.Clone(runs), func(r CheckRun) bool { return IsTag(r.Ref) })
	var pushes []int64
	for _, r := range runs {
		if r.PushID != 0 {
			pushes = append(pushes, r.PushID)
		}
	}
	slices.Sort(pushes)
	for _, push := range slices.Compact(pushes) {
		before := slices.DeleteFunc(slices.Clone(runs), func(r CheckRun) bool { return r.ID >= push })
		if judge(g, before).State == Pass {
			return slices.DeleteFunc(runs, func(r CheckRun) bool { return r.PushID >= push })
		}
	}
	return runs
}

// matching returns the runs that count for a pattern. Scheduled runs count only if
// nothing else matches: a nightly job can be required, but cannot overrule the push.
func matching(pattern string, runs []CheckRun) []CheckRun {
	var scheduled, others []CheckRun
	for _, r := range runs {
		switch {
		case !matches(pattern, r.Name):
		case r.Scheduled:
			scheduled = append(scheduled, r)
		default:
			others = append(others, r)
		}
	}
	if len(others) == 0 {
		return scheduled
	}
	return others
}
