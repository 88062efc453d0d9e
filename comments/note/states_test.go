package note

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/report"
)

func TestStateChangesComeFirstAndOnce(t *testing.T) {
	t.Parallel()
	r := report.Report{Stage: report.Plan, Message: "message", StateChanges: []string{"moved"}, Warnings: []string{"moved", "other"}, NoState: []string{"db"}}
	if got, want := strings.Join(notices(Input{Report: r}), "|"), "**State:** moved|`db`: this root has no state yet.|message"; !strings.HasPrefix(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
	if rows := warningRows(r, "").rows; len(rows) != 1 || !strings.Contains(rows[0], "other") {
		t.Errorf("warnings: %q", rows)
	}
}
