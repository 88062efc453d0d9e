package note

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/report"
)

func TestReleaseNotice(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		edit func(*Input)
		want bool
	}{
		"open":             {func(*Input) {}, true},
		"merged":           {func(in *Input) { in.Progress = "recorded" }, true},
		"applies on merge": {func(in *Input) { in.ApplyOnMerge = true }, false},
		"turns it on":      {func(in *Input) { in.TrustChanged = []string{"applyOnMerge"} }, false},
		"empty plan":       {func(in *Input) { in.NothingDue = true }, false},
		"release":          {func(in *Input) { in.Report.Stage = report.Apply }, false},
	} {
		in := estate(t)
		in.ApplyOnMerge = false
		in.TrustChanged = nil
		c.edit(&in)
		body := Render(in, 65_536)
		if strings.Contains(body, "Merging applies nothing") != c.want || strings.Contains(body, "promote --release --to prod") != c.want {
			t.Errorf("%s:\n%s", name, body)
		}
	}
}

func TestCIIsMentionedOnlyWhereItIsRequired(t *testing.T) {
	t.Parallel()
	for _, noChecks := range []bool{false, true} {
		in := estate(t)
		in.NoChecks = noChecks
		in.Report.Approval = report.Approval{Status: report.Approved, ApprovedBy: []string{"github:alice"}}
		if body := Render(in, 65_536); strings.Contains(body, "once CI passes") == noChecks {
			t.Errorf("without checks: %t\n%s", noChecks, body)
		}
	}
}
