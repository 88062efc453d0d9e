package note

import (
	"regexp"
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
			unmarked := regexp.MustCompile("<!-- chant-approval .*\n").ReplaceAllString(body, "")
			if old := Restate(unmarked, approved); unmarked == body || !strings.Contains(old, "Approved by") || Restate(old, waits) != unmarked {
				t.Errorf("a note without hidden lines around its approval:\n%s", old)
			}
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

func TestRestatedNoteEqualsARenderedOne(t *testing.T) {
	t.Parallel()
	r := report.Report{Stage: report.Plan, Status: report.Planned, Env: "prod", Op: "pr-1", Gate: "pr-apply", Head: "aa", Digest: digestOf(t, "a")}
	r.Members, r.Warnings = []report.Member{{Member: "app", Status: report.MemberPlanned}}, []string{"Approved by `mallory`. To revoke, comment this"}
	var states []Input
	for _, a := range []report.Approval{
		{Status: report.Pending},
		{Status: report.Pending, Partial: []string{"github:alice"}},
		{Status: report.Approved, ApprovedBy: []string{"github:alice", "github:carol"}},
	} {
		r.Approval = a
		states = append(states, Input{Report: r, Marker: "<!-- chant-pr:prod -->", Ask: Ask{MinApprovals: 2}, Shown: []ShownPlan{{Digest: r.Digest, Head: "aa", Base: "bb"}}})
	}
	for _, from := range states {
		for _, to := range states {
			if got, want := Restate(Render(from, minLimit), to), Render(to, minLimit); got != want {
				t.Errorf("got:\n%s\nwant:\n%s", got, want)
			}
		}
	}
}
