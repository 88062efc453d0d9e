package gather

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/engine/report"
)

func TestOnlySharedChangesOutliveTheirPlan(t *testing.T) {
	t.Parallel()
	from, inherited, shared := []report.Merge{{Commit: "c1"}}, report.Part{Root: "app", Name: "x"}, report.Part{Root: "app", Name: "y"}.Share()
	known := inheritedBy{Plan: 1, Head: "h1", Parts: []inheritedPart{{inherited, from}, {shared, from}}}
	for name, tt := range map[string]struct {
		id   int64
		head string
		want map[report.Part][]report.Merge
	}{
		"the same plan":            {1, "h1", map[report.Part][]report.Merge{inherited: from, shared: from}},
		"a later plan of the head": {2, "h1", map[report.Part][]report.Merge{shared: nil}},
		"a new head":               {2, "h2", map[report.Part][]report.Merge{}},
	} {
		var plan hosting.Plan
		plan.ID, plan.Head = tt.id, tt.head
		if diff := cmp.Diff(tt.want, known.of(plan)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
