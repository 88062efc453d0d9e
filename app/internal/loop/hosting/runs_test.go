package hosting

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/chant-bot/chant/app/internal/guards"
	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

func TestTheStatusOfAGateThatNothingOpensSaysSo(t *testing.T) {
	t.Parallel()
	waits := report.Report{Stage: report.Apply, Status: report.Waiting, Rounds: []report.Round{{
		Round: 2, Gate: "pr-apply-round-2-" + strings.Repeat("x", 150), Status: report.WaveWaiting, Members: []report.RoundMember{{Member: "app"}},
	}}}
	for _, refuse := range [][]string{nil, {"minApprovals: 2"}} {
		description := RunCommitStatus(Run{Status: RunEnded, Apply: &applying.Apply{Report: waits, Policy: guards.Policy{Refuse: refuse}}}, RetryHint).Summary
		if strings.HasSuffix(description, "; "+mergestatus.UnenforcedHint) != (len(refuse) > 0) || utf8.RuneCountInString(description) > note.MaxDescription {
			t.Errorf("with %v not enforced the status is %q", refuse, description)
		}
	}
}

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
