package note

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

func wantInNote(t *testing.T, in Input, wants ...string) {
	t.Helper()
	body := Render(in, 65_536)
	for _, want := range wants {
		if !strings.Contains(body, want) {
			t.Errorf("no %q in:\n%.3000s", want, body)
		}
	}
	if _, first, _ := strings.Cut(body, "\n\n"); strings.Contains(strings.Split(first, "\n")[0], "no change") {
		t.Errorf("reads as no change:\n%.3000s", body)
	}
}

func TestNoteShowsDetails(t *testing.T) {
	t.Parallel()
	doc := &changeset.Document{Members: []changeset.Member{{Member: "a", Status: changeset.Planned}}}
	d := report.NewDetails(terraform.Details{
		Outputs:      []terraform.OutputChange{{Name: "url", Action: changeset.Delete, Before: digest.StringOf("old")}},
		Moved:        []terraform.Move{{From: "x.old", To: "x.new"}},
		FailedChecks: []terraform.FailedCheck{{Address: "check.c", Messages: []string{"Too few"}}},
		Volatile:     []string{"x.*.tags"},
	}, []string{"Ask @everyone", "Check block assertion failed: Too few"})
	details := map[string]report.Details{"a": d}
	wants := []string{
		"**remove output** `url` in `a`", `-     url: "old"`, "**move** `x.old` to `x.new`", "**check failed** `check.c` in `a`: Too few",
		"**volatile** `x.*.tags`", "**warning** in `a`: Ask `@everyone`",
	}
	plan := Input{Report: report.Report{Status: report.Planned, ChangeSet: doc, Members: []report.Member{{Member: "a"}}, Details: details}}
	wantInNote(t, plan, append(wants, "· 1 warning")...)
	wantInNote(t, Input{
		Report: report.Report{Status: report.Waiting, Rounds: []report.Round{{Round: 2, Gate: "g", Status: report.WaveWaiting}}},
		Asked:  []Asked{{Gate: "g", Document: doc, Details: details}},
	}, wants...)

	for i := range 3000 {
		d.Warnings = append(d.Warnings, fmt.Sprint("Deprecated argument ", i))
		doc.Entries = append(doc.Entries, changeset.Entry{Member: "a", Address: fmt.Sprint("x.i", i), Action: changeset.NoOp, Importing: true})
	}
	details["a"] = d
	wantInNote(t, plan, "**volatile** `x.*.tags`", "Too few", "`x.old` to `x.new`", "`x.i0`", "more to import", "warnings more")
}

func TestNoteWithoutAPlan(t *testing.T) {
	t.Parallel()
	wantInNote(t, Input{Report: report.Report{Status: report.Nothing, Warnings: []string{"Root b has no component"}}}, "Root b has no component")
	wantInNote(t, Input{Report: report.Report{Status: report.PlanFailed, Members: []report.Member{
		{Member: "a", Status: report.MemberPlanFailed}, {Member: "b", Status: report.MemberPlanned},
	}}}, "changes unknown in 1 root")
}
