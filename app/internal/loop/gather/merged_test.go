package gather

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
)

func TestAFailedApplySaysHowToRetry(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("a-member-with-a-long-name-", 20)
	for name, tt := range map[string]struct {
		status hosting.RunStatus
		report report.Status
		fresh  bool
		hinted bool
	}{
		"failed":                              {hosting.RunEnded, report.Failed, false, true},
		"not planned":                         {hosting.RunEnded, report.PlanFailed, false, true},
		"failed and planned afresh by itself": {hosting.RunEnded, report.Failed, true, false},
		"running":                             {hosting.RunRunning, report.Planned, false, false},
		"failed and not over":                 {hosting.RunRunning, report.Failed, false, false},
		"applied":                             {hosting.RunEnded, report.Applied, false, false},
		"waiting at its gate":                 {hosting.RunEnded, report.Refused, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run := hosting.Run{ID: 7, Status: tt.status, Apply: &applying.Apply{Fresh: tt.fresh, Report: report.Report{
				Stage: report.Apply, Status: tt.report, Head: strings.Repeat("ab", 20), Message: "app failed: " + long,
				Members: []report.Member{{Member: long, Status: report.MemberFailed}},
			}}}
			description := hosting.RunCommitStatus(run, hosting.RetryHint).Summary
			if strings.HasSuffix(description, "; "+hosting.RetryHint) != tt.hinted || utf8.RuneCountInString(description) > note.MaxDescription {
				t.Errorf("status %q, want it hinted: %v", description, tt.hinted)
			}
			in := (Reader{Host: &hosting.Host{Stage: &stage.Stage{}}}).RunView(engine.Repo{}, place{}, guards.Policy{}, run).Note
			if strings.Contains(in.Report.Message, hosting.RetryHint) != tt.hinted {
				t.Errorf("note says %q, want it hinted: %v", in.Report.Message, tt.hinted)
			}
			if run.Apply.Report.Message != "app failed: "+long {
				t.Error("the hint went into the report that is kept")
			}
		})
	}
}
