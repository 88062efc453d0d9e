package green

import (
	"encoding/json"
	"slices"
	"strings"
)

// IsTag reports whether ref names a green or revoked tag.
func IsTag(ref string) bool { return tagPattern.MatchString(strings.TrimPrefix(ref, "refs/tags/")) }

// BeforeTag returns the check runs without those of pushes after the commit's green tag. Pushing the tag can start checks
// itself, and if the forge does not name the pushed ref, only their order shows that.
func BeforeTag(commit string, tags []Tag, runs []CheckRun) []CheckRun {
	i := slices.IndexFunc(tags, func(t Tag) bool { return t.Name == GreenPrefix+commit })
	if i < 0 {
		return runs
	}
	var record struct {
		Phases map[string][]runRecord `json:"phases"`
	}
	_, body, _ := strings.Cut(tags[i].Message, "\n\n")
	if json.Unmarshal([]byte(body), &record) != nil {
		return runs
	}
	var last int64
	for _, phase := range record.Phases {
		for _, r := range phase {
			last = max(last, r.ID)
		}
	}
	return slices.DeleteFunc(slices.Clone(runs), func(r CheckRun) bool { return last > 0 && r.PushID > last })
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
