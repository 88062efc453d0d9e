package publish

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/pullview"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
)

func TestAReviewIsNotSaidToCoverWhatIsNotPlanned(t *testing.T) {
	t.Parallel()
	env := func(name string, byReview bool) place {
		return place{Env: project.Env{Name: name, ApproveOnReview: byReview}}
	}
	dev := pullview.View{At: env("dev", true), Note: note.Input{ByReview: true, Report: report.Report{Stage: report.Plan, Status: report.Planned}}}
	views := []pullview.View{
		dev, pullview.ProgressView(env("prod", true), project.StagePlan, note.Pending, "plan is running"),
		pullview.ProgressView(env("lab", false), project.StagePlan, note.Pending, "plan is running"),
	}
	dev.Note.Unplanned = unplannedIn(views, dev.At)
	if text := note.Render(dev.Note, note.Limit(engine.GitHub)); !strings.Contains(text, "A review does not approve `prod` until") {
		t.Error(text)
	}
}
