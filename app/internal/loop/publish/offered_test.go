package publish

import (
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

func plannedIn(env string, r report.Report) pullview.View {
	at := place{Env: project.Env{Name: env, BlockMerge: true}, WithEnv: true}
	r.Stage = report.Plan
	r.Env = env
	r.Digest, _ = digest.Of("plan", digest.StringOf(env))
	r.Members = []report.Member{{Member: "app"}}
	return pullview.PlanView(at, guards.Policy{Env: at.Env}, hosting.Plan{Report: r}, note.Input{Report: r})
}

func TestAnApprovalIsNotInvitedAsIfItCoveredWhatIsNotPlanned(t *testing.T) {
	t.Parallel()
	const noWorker = "waits for the pool prod, which has no worker"
	prod := place{Env: project.Env{Name: "prod"}, WithEnv: true}
	inCI := place{Env: project.Env{Name: "prod", Execution: "ci"}, WithEnv: true}
	for name, c := range map[string]struct {
		prod   pullview.View
		warns  bool
		status string
	}{
		"awaited":         {pullview.ProgressView(prod, project.StagePlan, note.Pending, noWorker), true, "in prod, " + noWorker},
		"failed":          {plannedIn("prod", report.Report{Status: report.PlanFailed}), true, "failed"},
		"planned":         {plannedIn("prod", report.Report{Status: report.Planned}), false, "approval"},
		"nothing to plan": {pullview.ProgressView(prod, project.StagePlan, note.Success, "nothing to plan"), false, "approval"},
		"planned by CI":   {pullview.ProgressView(inCI, project.StagePlan, note.Pending, "waits for approval"), false, "approval"},
	} {
		for _, offer := range []string{"review", "comment", "optional"} {
			dev := plannedIn("dev", report.Report{Status: report.Planned})
			dev.Note.ByReview = offer != "comment"
			dev.Note.NothingDue = offer == "optional"
			views := []pullview.View{dev, c.prod}
			for i, v := range views {
				v.Note.Unplanned = unplannedIn(views, v.At)
				views[i] = v.WithRow(nil)
			}
			pull := note.Pull{Places: pullview.Places(views, nil)}
			limit := note.Limit(engine.GitHub)
			for _, text := range []string{note.Render(views[0].Note, limit), note.RenderPull(pull, limit)} {
				if strings.Contains(text, "An approval now does not count for `prod`") != c.warns {
					t.Errorf("%s, by %s:\n%s", name, offer, text)
				}
			}
			if dev.Note.NothingDue {
				continue
			}
			one, _ := pullview.CombinedStatus(project.StagePlan, views, nil, pull)
			worst := worstStatus([]place{dev.At, c.prod.At}, func(at place) pullview.Status {
				return views[slices.IndexFunc(views, func(v pullview.View) bool { return v.IsAt(at.Env.Name, "") })].Statuses[0]
			})
			for _, s := range []pullview.Status{one, worst} {
				if !strings.Contains(s.Description, c.status) || c.warns && strings.Contains(s.Description, "approv") {
					t.Errorf("%s, by %s: chant/plan says %q", name, offer, s.Description)
				}
			}
		}
	}
}
