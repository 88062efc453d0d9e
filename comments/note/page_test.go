package note

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/report"
)

func TestAPageNamesWhatTheNoteDoes(t *testing.T) {
	t.Parallel()
	r := report.Report{
		ChangeSet: &changeset.Document{
			Entries:     []changeset.Entry{{Member: "net", Address: "a.b", Action: changeset.Replace}, {Member: "net", Address: "a.c", Importing: true}},
			SideEffects: []changeset.SideEffect{{Member: "smoke", Address: "echo `id`"}},
		},
		Details:  map[string]report.Details{"net": {Details: terraform.Details{Causes: map[string]terraform.Cause{"a.b": {Reason: "replace_by_request"}, "a.c": {ImportID: "i-1"}}}}},
		Approval: report.Approval{Includes: []report.Merge{{PR: new(4)}}},
	}
	if got, want := fmt.Sprint(Highlights(r)), "[{replace a.b net requested} {triggers echo `id` smoke } {import a.c net ID i-1}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got := Notices(Input{Report: r}); !strings.Contains(got, "not applied yet: #4") {
		t.Errorf("the included merge is missing: %s", got)
	}
}
