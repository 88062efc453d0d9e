package gather

import (
	"context"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/stages/planning"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

type movingStore struct{ hosting.Store }

func (movingStore) NewestRun(context.Context, engine.Repo, string, string) (hosting.Run, bool, error) {
	members := map[string]*planning.PlannedMember{"app": {Inherited: true}, "applied": {Inherited: true}, "db": {}}
	return hosting.Run{Apply: &applying.Apply{Pass: applying.Pass{Set: &planning.PlanSet{Members: members}}}}, true, nil
}

func TestOnlyAMoveThatWaitsIsAWarning(t *testing.T) {
	t.Parallel()
	for root, want := range map[string]bool{"app": true, "applied": false, "db": false} {
		var in note.Input
		in.Held.Holds.Stopped = map[string]record.Stop{"app": {Cause: record.NotApproved}, "db": {Cause: record.NotApproved}}
		plan := hosting.Plan{Env: "live", Report: report.Report{Members: []report.Member{{Member: root}}}}
		if err := (Reader{&hosting.Host{Store: movingStore{}}}).addWaitingMoves(t.Context(), engine.Repo{}, plan, &in); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(strings.Join(in.Warnings, ""), "The move of "+root); got != want {
			t.Errorf("%s: warnings %q", root, in.Warnings)
		}
	}
}
