package note

import (
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/report"
)

func TestCheckFailsOnlyForErrorsAndDenials(t *testing.T) {
	t.Parallel()
	unapproved := estate(t)
	denied := estate(t)
	denied.Report.Approval.Missing = []gate.Need{{Member: "net", Rule: "guard", Denied: true}}
	broken := estate(t)
	broken.Report.Status = report.PlanFailed
	for want, in := range map[string]Input{"Planned without errors": unapproved, "prod: denied by policy guard": denied, "prod: could not be planned": broken} {
		if title, failed := CheckTitle([]Input{unapproved, in}); title != want || failed != strings.HasPrefix(want, "prod") {
			t.Errorf("got %q and %t, want %q", title, failed, want)
		}
	}
}

func TestCheckSummaryIsRedactedAndFits(t *testing.T) {
	t.Parallel()
	const secret = `password = "hunter2"`
	in := estate(t)
	in.Report.Members[0].Error = secret + "\n" + strings.Repeat("語", 1000)
	got := CheckSummary(slices.Repeat([]Input{in}, 40), 65_535)
	if len(got) > 65_535 || !strings.Contains(got, "plans did not fit") || strings.Contains(got+Annotation(secret, 200), "hunter2") || strings.Contains(got, "waits for 1") {
		t.Errorf("%d bytes:\n%.600s", len(got), got)
	}
}
