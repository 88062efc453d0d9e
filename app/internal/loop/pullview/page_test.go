package pullview

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
)

func TestTheTimelineTellsEachChangeOfApprovalsOnce(t *testing.T) {
	t.Parallel()
	type shown struct {
		plan       int64 // 0 while a push is planned
		approvedBy string
	}
	const planned, approved = "planned: not known", "approved by `alice`"
	for name, c := range map[string]struct {
		steps []shown
		want  []string
	}{
		"a push that the approval covers": {[]shown{{1, ""}, {1, "alice"}, {0, ""}, {2, "alice"}}, []string{planned, approved, planned}},
		"a push that it does not cover":   {[]shown{{1, "alice"}, {0, ""}, {2, ""}}, []string{planned, approved, planned, "no longer approved"}},
		"a revoke and a new approval":     {[]shown{{1, "alice"}, {1, ""}, {1, "alice"}}, []string{planned, approved, "no longer approved", approved}},
		"no approval":                     {[]shown{{1, ""}, {0, ""}, {2, ""}}, []string{planned, planned}},
	} {
		var page Page
		var before []PullState
		for i, step := range c.steps {
			now := time.Unix(int64(i), 0).UTC()
			view := View{
				At:   place{Env: project.Env{Name: "prod"}},
				Plan: hosting.Plan{ID: step.plan, PlannedAt: now},
				Row:  note.Row{Phase: note.PhaseApproval, ApprovedBy: step.approvedBy},
			}
			page.Events = page.Timeline(engine.Change{State: engine.Open}, []View{view}, before, now)
			before = []PullState{{Env: "prod", PlanID: step.plan, Row: view.Row}}
		}
		var got []string
		for _, e := range page.Events {
			got = append(got, e.Text)
		}
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
