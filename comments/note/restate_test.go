package note

import (
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/report"
)

// A note of an earlier release has no hash.
func TestANoteIsReadAndRestatedWithOrWithoutAHash(t *testing.T) {
	t.Parallel()
	for _, hash := range []string{"", digestOf(t, "5").String()} {
		for _, sign := range []string{"", report.SignFlags("")} {
			r := report.Report{Stage: report.Plan, Status: report.Planned, Env: "prod", Op: "pr-1", Gate: "pr-apply", Head: "aa", Digest: digestOf(t, "a"), Sources: hash}
			r.Approval.Status, r.Members = report.Pending, []report.Member{{Member: "app", Status: report.MemberPlanned}}
			waits := Input{Report: r, Marker: "<!-- chant-pr:prod -->", BaseTip: "bb", Ask: Ask{SignFlags: sign}}
			waits.Shown = []ShownPlan{{Digest: r.Digest, Head: "aa", Base: "bb", Sources: hash, After: 7}}
			approved := waits
			approved.Report.Approval = report.Approval{Status: report.Approved, ApprovedBy: []string{"github:alice"}}

			body := Short(waits, minLimit)
			if got := ParseShown(body); !slices.Equal(got, waits.Shown) || !strings.Contains(body, r.Line().Comment()) {
				t.Errorf("read %+v from:\n%s", got, body)
			}
			restated := Restate(body, approved)
			if strings.Contains(restated, "chant approve") || !strings.Contains(restated, "Approved by") {
				t.Errorf("the approval is not shown:\n%s", restated)
			}
			if got := Restate(restated, waits); got != body {
				t.Errorf("after a revocation:\n%s\nwant:\n%s", got, body)
			}
		}
	}
}
