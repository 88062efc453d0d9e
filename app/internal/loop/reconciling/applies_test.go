package reconciling

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/posting"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

const appliesGreen = `{"name":"estate","schema":1,"minReader":"0.108.0",
	"ci":{"green":{"branch":"main","phases":{"check":["test"]},"require":["check"]}},
	"x-bot":{"envs":[{"name":"prod","branch":"main","applyOnMerge":true}]}}`

func recordMerge(t *testing.T, remote, sha, base string) {
	t.Helper()
	m := record.Merge{Commit: sha, Base: base, Env: "prod", Gate: "pr-apply", Status: "nothing", Approval: record.Approval{Status: "pending"}, Timestamp: "2026-11-30T10:00:00.000Z"}
	_, err := looptest.Cloned(t, remote).Ledger.Update(t.Context(), "Merge record", func(*ledger.Snapshot) ([]ledger.File, error) {
		return []ledger.File{{Path: record.MergePath("", "prod", sha), Content: m.JSON()}}, nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// An approval is found through the merge record.
func TestAGreenCommitIsNotAppliedBeforeItIsRecorded(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"chant.workspace.json": gittest.Text(appliesGreen)}})
	first := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"a": gittest.Text("1")}})
	second := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"a": gittest.Text("2")}})
	s := &Reconciler{Cache: &Cache{}, Stage: &stage.Stage{Now: time.Now, DefaultEnv: "prod"}}
	recorded := func() error {
		client := looptest.Cloned(t, remote) // a new client, without cached reads
		return s.Ready(t.Context(), applying.ApplyInput{Site: client, Branch: "main", Env: "prod"}, true)
	}
	keep := func(sha string) { recordMerge(t, remote, sha, first) }
	keep(first)
	gittest.Run(t, remote, "update-ref", "refs/tags/ci/green/"+first, first)
	if err := recorded(); err != nil {
		t.Errorf("the recorded commit, below one that is not: %v", err)
	}
	gittest.Run(t, remote, "update-ref", "refs/tags/ci/green/"+second, second)
	if _, refused := errors.AsType[*failure.Refusal](recorded()); !refused || !strings.Contains(recorded().Error(), second[:12]) {
		t.Errorf("the commit that is not recorded: %v", recorded())
	}
	keep(second)
	if err := recorded(); err != nil {
		t.Errorf("once it is recorded: %v", err)
	}
}

// Another apply may have ended since this one was queued.
func TestAnApplyThatIsNoLongerDueRunsOnlyOnRequest(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	first := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"chant.workspace.json": gittest.Text(appliesGreen)}})
	commit := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"a": gittest.Text("1")}})
	recordMerge(t, remote, first, first)
	recordMerge(t, remote, commit, first)
	gittest.Run(t, remote, "update-ref", "refs/tags/ci/green/"+commit, commit)
	for name, tt := range map[string]struct {
		run     applying.Apply
		refused string
	}{
		"it failed":           {run: applying.Apply{Report: report.Report{Head: commit, Status: report.Failed}}, refused: "is skipped"},
		"it asked for a next": {run: applying.Apply{Report: report.Report{Head: commit, Status: report.Waiting}, Fresh: true}},
		"of another commit":   {run: applying.Apply{Report: report.Report{Head: "0123", Status: report.Failed}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := &Reconciler{Cache: &Cache{}, Stage: &stage.Stage{Now: time.Now, DefaultEnv: "prod"}, Store: oneRun{run: Run{Apply: &tt.run}}}
			ready := func(asked bool) error {
				return s.Ready(t.Context(), applying.ApplyInput{Site: looptest.Cloned(t, remote), Branch: "main", Env: "prod"}, asked)
			}
			if err := ready(true); err != nil {
				t.Errorf("asked for: %v", err)
			}
			err := ready(false)
			if _, refused := errors.AsType[*failure.Refusal](err); refused != (tt.refused != "") || refused && !strings.Contains(err.Error(), tt.refused) || !refused && err != nil {
				t.Errorf("found due: %v", err)
			}
		})
	}
}

type oneRun struct {
	Store
	run Run
}

func (e oneRun) NewestRun(context.Context, engine.Repo, string, string) (Run, bool, error) {
	return e.run, true, nil
}

type queued struct {
	Queue

	jobs []string
}

func (q *queued) QueueRecord(context.Context, engine.Repo, string, string) error {
	q.jobs = append(q.jobs, "record")
	return nil
}

func (q *queued) QueueTick(context.Context, engine.Repo, string) error {
	q.jobs = append(q.jobs, "tick")
	return nil
}

func TestNoTagBeforeTheFirstRecording(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	first := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"chant.workspace.json": gittest.Text(appliesGreen)}})
	for _, want := range []string{"record", "record tick"} {
		tip := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"a": gittest.Text(want)}})
		next := &queued{}
		s := &Reconciler{Cache: &Cache{}, Stage: &stage.Stage{Now: time.Now, DefaultEnv: "prod"}, Store: noRuns{}, Queue: next, Poster: &posting.Poster{Posts: posting.NoPosts{}}}
		if _, err := s.Branch(t.Context(), looptest.Cloned(t, remote), "main"); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(next.jobs, " "); got != want {
			t.Errorf("queued %q, want %q", got, want)
		}
		recordMerge(t, remote, tip, first)
	}
}

type noRuns struct{ Store }

func (noRuns) NewestRun(context.Context, engine.Repo, string, string) (Run, bool, error) {
	return Run{}, false, nil
}

func (noRuns) RunCarrying(context.Context, engine.Repo, string, string, string) (Run, bool, error) {
	return Run{}, false, nil
}

func TestAnApplyThatMissedARecordRunsAgain(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	commit := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"a": gittest.Text("1")}})
	a := &applying.Apply{Report: report.Report{Env: "prod", Status: report.PlanFailed, Green: &report.Green{Merges: []report.Merge{{Commit: commit}}}}}
	due := func(want bool) {
		t.Helper()
		if apply, err := new(Reconciler).ofRun(t.Context(), looptest.Cloned(t, remote), Run{Apply: a}); err != nil || apply.Due() != want {
			t.Errorf("got %+v, %v; want due: %v", apply, err, want)
		}
	}
	due(false)
	recordMerge(t, remote, commit, commit)
	due(true)
	a.Merges = []record.Merge{{Commit: commit, Base: commit}}
	due(false)
	a.Merges[0].Base = strings.Repeat("1", 40) // the record has been corrected since
	due(true)
}
