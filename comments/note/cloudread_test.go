package note

import (
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/report"
)

func TestANoteSaysWhenAnEarlierPlanReadTheCloud(t *testing.T) {
	t.Parallel()
	plan := func(root string, minute int) Input {
		read := time.Date(2027, 1, 5, 13, minute, 0, 0, time.FixedZone("", 3600))
		members := []report.Member{{Member: root, CloudReadAt: read}, {Member: "fresh"}}
		return Input{Report: report.Report{Stage: report.Plan, Members: members}}
	}
	if got := plan("app", 3).cloudRead(); !strings.HasPrefix(got, "For `app`, an earlier plan read the cloud at 2027-01-05 12:03 UTC.") {
		t.Errorf("one root: %s", got)
	}
	both := Pull{Places: []Place{{Input: plan("app", 9)}, {Input: plan("db", 3)}}}
	if got := both.cloudRead(); !strings.Contains(got, "`db`") || strings.Contains(got, "fresh") || !strings.Contains(got, "between 2027-01-05 12:03 and 12:09 UTC") {
		t.Errorf("two environments: %s", got)
	}
	both.Merged = true
	if got := both.cloudRead(); got != "" {
		t.Errorf("after the merge: %s", got)
	}
}
