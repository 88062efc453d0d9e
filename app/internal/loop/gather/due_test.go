package gather

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

func TestAnApplyThatMissedARecordRunsAgain(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	commit := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"a": gittest.Text("1")}})
	a := new(applying.Apply).ShownWith(report.Report{Env: "prod", Status: report.PlanFailed, Green: &report.Green{Merges: []report.Merge{{Commit: commit}}}})
	a.Policy.Env.Name = "prod"
	due := func(want bool) {
		t.Helper()
		if apply, err := (Reader{Host: &hosting.Host{}}).ofRun(t.Context(), looptest.Cloned(t, remote), hosting.Run{Apply: a}); err != nil || apply.Due() != want {
			t.Errorf("got %+v, %v; want due: %v", apply, err, want)
		}
	}
	due(false)
	looptest.RecordMerge(t, remote, commit, commit)
	due(true)
	a.Merges = []record.Merge{{Commit: commit, Base: commit}}
	due(false)
	a.Merges[0].Base = strings.Repeat("1", 40) // the record has been corrected since
	due(true)
}
