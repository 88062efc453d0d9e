package reconciling

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

func TestARootThatFailedToPlanMayNeedAFix(t *testing.T) {
	t.Parallel()
	for cause, want := range map[record.Cause]bool{record.PlanFailed: true, record.Cancelled: false} {
		run := Run{Status: RunEnded, Apply: &applying.Apply{
			Report: report.Report{Status: report.Failed, Green: &report.Green{Cover: []report.Cover{{Member: "app"}}}},
			Stops:  map[string]record.Stop{"app": {Cause: cause}},
		}}
		if got := run.Message(); strings.Contains(got, "merge a fix") != want {
			t.Errorf("%s: got %q", cause, got)
		}
	}
}
