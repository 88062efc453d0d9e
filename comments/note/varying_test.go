package note

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

func TestANoteWithAVaryingValuePromisesNoApply(t *testing.T) {
	t.Parallel()
	approved := estate(t)
	approved.Report.Approval = report.Approval{Status: report.Approved, ApprovedBy: []string{"alice"}}
	const block = `{"volatile":["t.r.tags.@bob's <b>"]}`
	for name, c := range map[string]struct {
		in      Input
		promise string
	}{
		"before the review": {estate(t), "**Next:** Review"},
		"before the merge":  {approved, "Merge when ready"},
		"after the merge":   {greenApply(t), "Once approved"},
	} {
		if body := Render(c.in, minLimit); !strings.Contains(body, c.promise) {
			t.Errorf("%s: an ordinary note lacks %q:\n%s", name, c.promise, body)
		}
		varying := &terraform.Varying{Patterns: []string{"t.r.tags.@bob's <b>"}, Where: "chant.config.json", Block: block}
		c.in.Report.Details = map[string]report.Details{"net": {Varying: varying}}
		body := Render(c.in, minLimit)
		if strings.Contains(body, c.promise) || !strings.Contains(nextStep(c.in), "`volatile`") || !strings.Contains(body, "`chant.config.json`: `"+block+"`") {
			t.Errorf("%s:\n%s", name, body)
		}
		if _, status := StatusOf(c.in, true); !strings.HasPrefix(status, "values differ in every plan of net") {
			t.Errorf("%s: the status is %q", name, status)
		}
	}
}
