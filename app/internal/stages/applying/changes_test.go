package applying

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

func TestAChangeNamesItsOwnApproversAndNotThoseWhoInheritedIt(t *testing.T) {
	t.Parallel()
	own := record.Merge{Commit: "c1", PR: new(1), Own: record.OwnChanges{"app": {"a": "delete"}}, ApprovedSources: map[string]string{"app": "s"}}
	own.Approval.ApprovedBy = []string{"alice"}
	for want, approved := range map[string]*digest.Digest{"[alice]": {}, "[bob]": nil} { // nil: it was revoked
		a := &Apply{Merges: []record.Merge{{Commit: "c2", PR: new(2), Own: record.OwnChanges{}}, own}, Range: []string{"c2", "c1"}, Approvers: map[string][]string{"c2": {"bob"}}}
		a.Included = []report.Merge{{Commit: "c1", PR: own.PR, Approved: approved, ApprovedBy: []string{"alice"}}}
		a.State.Via = record.ViaMerges
		a.State.Members = map[string]*run.MemberState{"app": {Status: run.Applied}}
		a.Covering = map[string][]string{"c2": {"app"}}
		a.Set = &planning.PlanSet{
			Members:  map[string]*planning.PlannedMember{"app": {}},
			Document: &changeset.Document{Entries: []changeset.Entry{{Member: "app", Address: "a", Action: changeset.Delete}}},
		}
		if got := rootChanges(a, &a.Pass, "app", sources{included: RangeOf(a)}).Resources; len(got) != 1 || fmt.Sprint(got[0].Approvers) != want {
			t.Errorf("got %+v, want %s", got, want)
		}
	}
}

func TestAResourceNamesOnlyThoseWhoApprovedIt(t *testing.T) {
	t.Parallel()
	a := &Apply{Approvers: map[string][]string{"c1": {"alice"}, "c2": {"bob"}}}
	a.State.Via = record.ViaMerges
	a.Covering = map[string][]string{"c1": {"net"}, "c2": {"net"}}
	for omitting, want := range map[string]string{"": "[alice bob]", "c2": "[alice]", "c2 c1": "[alice bob]"} {
		if got := fmt.Sprint(approversOfResource(a, &a.Pass, "net", strings.Fields(omitting))); got != want {
			t.Errorf("if the plans of %q omit it: got %s, want %s", omitting, got, want)
		}
	}
}

func TestARootKeepsTheTimeOfItsOutcome(t *testing.T) {
	t.Parallel()
	stored := []record.RootChanges{{Root: "net", Outcome: record.OutcomeApplied, EndedAt: "then"}, {Root: "app", Outcome: record.OutcomeUnknown}}
	roots := []record.RootChanges{{Root: "net", Outcome: record.OutcomeApplied}, {Root: "app", Outcome: record.OutcomeApplied}, {Root: "db", Outcome: record.OutcomeUnknown}}
	stampEnds(roots, stored, "now")
	if roots[0].EndedAt != "then" || roots[1].EndedAt != "now" || roots[2].EndedAt != "" {
		t.Errorf("got %+v", roots)
	}
}
