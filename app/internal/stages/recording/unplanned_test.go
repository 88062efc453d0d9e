package recording

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/engine/report"
)

// The cause decides whether a failure is certain.
func TestOutcomesSeparateUserErrorsFromPlannerErrors(t *testing.T) {
	t.Parallel()
	failed := func(cause error) *planning.PlannedMember {
		return &planning.PlannedMember{Error: cause.Error(), Cause: cause}
	}
	plannerErr, userError, hostErr := errors.New("no answer"), repository.Refusef("main.tf:1: ..."), &os.PathError{Op: "open", Path: "x", Err: os.ErrPermission}
	d := draftRecord{}
	if err := d.noteFailures(&planning.PlanSet{Members: map[string]*planning.PlannedMember{"a": {}, "b": failed(plannerErr)}}); err != nil {
		t.Fatal(err)
	}
	want := draftRecord{uncertain: true, message: "b: no answer"}
	if diff := cmp.Diff(want, d, cmp.AllowUnexported(draftRecord{}), cmp.Comparer(func(a, b StoredPlan) bool { return a.Status == b.Status })); diff != "" {
		t.Errorf("outcomes (-want +got):\n%s", diff)
	}
	d = draftRecord{plan: StoredPlan{Status: string(report.PlanFailed)}}
	if err := d.noteFailures(&planning.PlanSet{Members: map[string]*planning.PlannedMember{"a": failed(userError), "b": failed(plannerErr)}}); err != nil || d.uncertain {
		t.Errorf("a user error was treated as uncertain: %+v, %v", d, err)
	}
	if err := d.noteFailures(&planning.PlanSet{Members: map[string]*planning.PlannedMember{"a": failed(hostErr)}}); err == nil {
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
