package httpd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/project"
)

// few lists the first names, and counts the rest.
func few(names []string) string {
	const shown = 3
	if len(names) > shown {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
	}
	return strings.Join(names, ", ")
}

func joinKnown(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}

// runTitle returns a title such as "Apply of #12 in app, retried". Only a run without a pull request is named by its
// commit.
func runTitle(s storage.RunSummary, commit string) string {
	what := "Apply of " + cmp.Or(few(strings.Fields(s.Pulls)), "commit "+project.Short(commit))
	if s.Correction {
		what = "Drift correction"
	}
	return joinKnown(", ", joinKnown(" in ", what, few(s.RootNames())), s.Reason)
}

// gateTitle returns a title such as "#12 in app: planned again with new inputs".
func gateTitle(pulls []*pages.PullLink, roots []string, reason string) string {
	numbers := make([]string, len(pulls))
	for i, pull := range pulls {
		numbers[i] = fmt.Sprint("#", pull.Number)
	}
	return joinKnown(": ", joinKnown(" in ", few(numbers), few(roots)), reason)
}

// titlePulls returns the pull requests to name in a run's title. A drift correction has none, because its pull request is
// only a place to comment.
func (s shownRun) titlePulls(pulls []*pages.PullLink) []*pages.PullLink {
	if s.a.Correction != nil {
		return nil
	}
	return pulls
}

// reason says why the run has a gate.
func (s shownRun) reason(g applygates.Gate) string {
	var cause, kind string
	if c := s.a.Correction; c != nil && c.Repair != nil && !c.Repair.Drift {
		cause = "replacement"
	} else if c != nil {
		cause = "drift correction"
	}
	switch g.Kind {
	case applygates.Round:
		kind = "planned again with new inputs"
	case applygates.Wave:
		kind = fmt.Sprint("wave ", g.Number)
	case applygates.Component:
		kind = "component gate " + g.Name
	case applygates.Hotfix:
		kind = "hotfix ahead of earlier environments"
	}
	return cmp.Or(joinKnown(", ", cause, kind), "not covered by an earlier approval")
}
