package recording

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/failure"
	"github.com/chant-bot/chant/app/internal/planning"
	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/report"
)

// A failure that may be temporary must not be recorded.
func TestAPlanFailureIsRecordedOnlyWhenCertain(t *testing.T) {
	t.Parallel()
	planned := func(members ...string) draftRecord { return draftRecord{planned: members} }
	uncertain := func(member string, planned ...string) draftRecord {
		return draftRecord{uncertain: []string{member}, planned: planned, message: member + ": no answer"}
	}
	in := func(project string, d draftRecord) draftRecord { d.member = project; return d }
	for name, tt := range map[string]struct {
		commits  [][]draftRecord // oldest first
		lastTry  bool
		recorded string // commits by their number, after each of them
		waits    string // the oldest that waits
	}{
		"one that plans": {commits: [][]draftRecord{{planned("app")}}, recorded: "0"},
		"the newest that does not is tried again": {commits: [][]draftRecord{{planned("app")}, {uncertain("app")}}, recorded: "0 -", waits: "1"},
		"a newer one plans: the older is to blame": {
			commits: [][]draftRecord{{uncertain("app")}, {planned("app")}}, recorded: "- 01",
		},
		"a newer one that plans something else proves nothing, and waits": {
			commits: [][]draftRecord{{uncertain("app")}, {planned("net")}}, recorded: "- -", waits: "0",
		},
		"nor does one that fails as well": {commits: [][]draftRecord{{uncertain("app")}, {uncertain("app")}}, recorded: "- -", waits: "0"},
		"nor a plan of the same name in another project": {
			commits: [][]draftRecord{{uncertain("app")}, {in("other", planned("app"))}}, recorded: "- -", waits: "0",
		},
		"later commits resolve two failures": {commits: [][]draftRecord{{uncertain("app")}, {uncertain("net", "app")}, {planned("net")}}, recorded: "- 0 12"},
		"a user error":                       {commits: [][]draftRecord{{{message: "net.component.json:1: ..."}}}, recorded: "0"},
		"nothing to plan":                    {commits: [][]draftRecord{{{}}}, recorded: "0"},
		"the last try records everything":    {commits: [][]draftRecord{{uncertain("app")}, {uncertain("app")}}, lastTry: true, recorded: "0 1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var d backlog
			var recorded []string
			for i, drafts := range tt.commits {
				sha := string(rune('0' + i))
				step := ""
				for _, r := range d.add(&recording{landing: landing{commit: git.Commit{SHA: sha}}, drafts: drafts}, tt.lastTry) {
					step += r.commit.SHA
				}
				if step == "" {
					step = "-"
				}
				recorded = append(recorded, step)
			}
			if diff := cmp.Diff(tt.recorded, strings.Join(recorded, " ")); diff != "" {
				t.Errorf("recorded after each commit (-want +got):\n%s", diff)
			}
			u, waits := errors.AsType[*Unplanned](d.unplanned())
			if waits != (tt.waits != "") || waits && (u.Commit != tt.waits || !strings.Contains(u.Message, "no answer")) {
				t.Errorf("%+v waits, want %q", u, tt.waits)
			}
		})
	}
}

// The cause decides whether a failure is certain.
func TestOutcomesSeparateUserErrorsFromPlannerErrors(t *testing.T) {
	t.Parallel()
	failed := func(cause error) *planning.PlannedMember {
		return &planning.PlannedMember{Error: cause.Error(), Cause: cause}
	}
	plannerErr, userError, hostErr := errors.New("no answer"), failure.Refusef("main.tf:1: ..."), &os.PathError{Op: "open", Path: "x", Err: os.ErrPermission}
	d := draftRecord{}
	if err := d.outcomes(&planning.PlanSet{Members: map[string]*planning.PlannedMember{"a": {}, "b": failed(plannerErr)}}); err != nil {
		t.Fatal(err)
	}
	want := draftRecord{planned: []string{"a"}, uncertain: []string{"b"}, message: "b: no answer"}
	if diff := cmp.Diff(want, d, cmp.AllowUnexported(draftRecord{}), cmp.Comparer(func(a, b StoredPlan) bool { return a.Status == b.Status })); diff != "" {
		t.Errorf("outcomes (-want +got):\n%s", diff)
	}
	d = draftRecord{plan: StoredPlan{Status: string(report.PlanFailed)}}
	if err := d.outcomes(&planning.PlanSet{Members: map[string]*planning.PlannedMember{"a": failed(userError), "b": failed(plannerErr)}}); err != nil || len(d.uncertain) > 0 {
		t.Errorf("a user error was treated as uncertain: %+v, %v", d, err)
	}
	if err := d.outcomes(&planning.PlanSet{Members: map[string]*planning.PlannedMember{"a": failed(hostErr)}}); err == nil {
		t.Error("a host failure was treated as a planner error")
	}
}

func TestIsHostFailure(t *testing.T) {
	t.Parallel()
	for _, err := range []error{
		context.DeadlineExceeded, context.Canceled, fmt.Errorf("saving: %w", &fs.PathError{Op: "write", Path: "x", Err: errors.New("no space left")}),
	} {
		if !isHostFailure(err) {
			t.Errorf("%v would be recorded as the author's", err)
		}
	}
	if isHostFailure(errors.New("terraform plan exited with 1")) {
		t.Error("a planner error was treated as a host failure")
	}
}
