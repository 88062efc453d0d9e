package note

import (
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/report"
)

func TestEveryGateLeadsWithItsLinkAndFoldsItsLine(t *testing.T) {
	t.Parallel()
	folded := regexp.MustCompile(`(?s)<details>.*?</details>`)
	for name, rounds := range map[string][]report.Round{
		"main":      nil,
		"round":     {{Round: 2, Gate: "pr-apply-round-2"}},
		"component": {{Component: "net", Gate: "net.live"}},
		"all roots": {{Roots: true, Gate: "all"}, {Roots: true, Component: "net", Gate: "one"}},
		"own roots": {{Roots: true, Component: "net", Gate: "one"}, {Roots: true, Component: "app", Gate: "two"}},
	} {
		in := greenApply(t)
		r := &in.Report
		r.Status, r.Refusal = report.Refused, report.NotApproved
		for _, round := range rounds {
			round.Op, round.Digest, round.Status, round.Members = r.Op, r.Digest, report.WaveWaiting, []report.RoundMember{{Member: "net"}}
			r.Status, r.Refusal, r.Rounds = report.Waiting, "", append(r.Rounds, round)
		}
		line, _ := AskedLine(in)
		in.Story.AlsoApproved = map[string][]report.Merge{line.Gate: {{PR: new(7)}}}
		plain := Render(in, 65_536)
		in.ReviewURL = "https://chant.test/runs/1"
		linked := Render(in, 65_536)
		visible := folded.ReplaceAllString(linked, "")
		if !strings.Contains(visible, nextStart+"**[Review and approve](https://chant.test/runs/1?gate="+line.Gate+")**") ||
			!strings.Contains(visible, "also approves the code of #7") || strings.Contains(visible, "chant approve") ||
			strings.Count(linked, "\nchant approve ") != max(1, len(rounds)) {
			t.Errorf("%s:\n%s", name, linked)
		}
		in.Ask.SignFlags = report.SignFlags("")
		for _, text := range []string{plain, Render(in, 65_536)} {
			if strings.Contains(text, "Review and approve") || !strings.Contains(folded.ReplaceAllString(text, ""), "chant approve") {
				t.Errorf("%s without a button:\n%s", name, text)
			}
		}
	}
}

func TestCoveredByNamesTheApproversOfEachRoot(t *testing.T) {
	t.Parallel()
	in := Input{ApprovedBy: map[string][]string{"gated": {"alice"}, "earlier": {"bob"}}}
	in.Report.Green = &report.Green{Cover: []report.Cover{{Member: "gated", Status: report.Covered, By: &report.CoverBy{Op: "green-1"}}}}
	for root, want := range map[string]string{"gated": "`alice`", "earlier": "`bob`", "other": "approver not recorded"} {
		if got := decidedRemark(in, report.Member{Member: root, Status: report.MemberApplied}); got != want {
			t.Errorf("%s is covered by %q, want %q", root, got, want)
		}
	}
}

func TestAReplyOffersAnotherReviewOnlyIfItWouldCount(t *testing.T) {
	t.Parallel()
	for want, r := range map[string]Refused{
		"right, comment:":                {},
		"right, press **Approve** again": {ByReview: true},
		"right, revoke your approval":    {ByReview: true, Forge: engine.Instance{Kind: engine.GitLab}},
	} {
		r.Kind = ReviewTooEarly
		if got := Refusal(r); !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}
