package mergestatus

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/comments/note"
)

func TestACombinedStatusIsTheWorstOfItsParts(t *testing.T) {
	t.Parallel()
	applied := Status{Outcome: note.Success, Summary: "applied: 1 root"}
	nothing := Status{Outcome: note.Success, Summary: NothingToApply}
	waits := Status{Outcome: note.Pending, Summary: "waits for the checks of abc"}
	failed := Status{Outcome: note.Failure, Summary: note.WithHint("failed: "+strings.Repeat("x", 200), "comment `chant apply`")}
	for _, c := range []struct {
		dev, prod           Status
		outcome, start, end string
	}{
		{applied, applied, note.Success, "applied: 1 root", ""},
		{nothing, applied, note.Success, "applied in prod", ""},
		{applied, Status{Outcome: note.Success, Summary: "superseded: reverted"}, note.Success, "applied in dev; superseded in prod", ""},
		{waits, waits, note.Pending, "waits for the checks of abc", ""},
		{applied, NotStarted, note.Pending, "in prod, its apply has not started", ""},
		{waits, failed, note.Failure, "in prod, failed: x", "; comment `chant apply`"},
	} {
		got := Combine([]Part{{c.dev, "dev"}, {c.prod, "prod"}}, 2)
		if got.Outcome != c.outcome || !strings.HasPrefix(got.Summary, c.start) || !strings.HasSuffix(got.Summary, c.end) || len(got.Summary) > note.MaxDescription {
			t.Errorf("%v and %v give %v", c.dev, c.prod, got)
		}
	}
}

func TestALongHintSurvivesThePrefix(t *testing.T) {
	t.Parallel()
	const hint = "comment `chant approve green-d4a34409e417 pr-apply-stage` on any pull request"
	if got := prefixed("in stage, ", note.WithHint(strings.Repeat("x", 200), hint)); !strings.HasSuffix(got, hint) {
		t.Errorf("got %q", got)
	}
}
