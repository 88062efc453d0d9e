package reconciling

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/internal/dev/looptest"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/report"
)

const appliesGreen = `{"name":"estate","schema":1,"minReader":"0.108.0",
	"ci":{"green":{"branch":"main","phases":{"check":["test"]},"require":["check"]}},
	"x-bot":{"envs":[{"name":"prod","branch":"main","applyOnMerge":true}]}}`

// An approval is found through the merge record.
func TestAGreenCommitIsNotAppliedBeforeItIsRecorded(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"chant.workspace.json": gittest.Text(appliesGreen)}})
	first := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"a": gittest.Text("1")}})
	second := gittest.Write(t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"a": gittest.Text("2")}})
	s := &Reconciler{Cache: &Cache{}, Host: hosting.Host{Stage: &stage.Stage{Now: time.Now, DefaultEnv: "prod"}}}
	recorded := func() error {
		client := looptest.Cloned(t, remote) // a new client, without cached reads
		return s.Ready(t.Context(), applying.ApplyInput{Client: client, Branch: "main", Env: "prod"}, true)
	}
	keep := func(sha string) { looptest.RecordMerge(t, remote, sha, first) }
	keep(first)
	gittest.Run(t, remote, "update-ref", "refs/tags/ci/green/"+first, first)
	if err := recorded(); err != nil {
		t.Errorf("the recorded commit, below one that is not: %v", err)
	}
	gittest.Run(t, remote, "update-ref", "refs/tags/ci/green/"+second, second)
	if _, refused := errors.AsType[*repository.Refusal](recorded()); !refused || !strings.Contains(recorded().Error(), second[:12]) {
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
	looptest.RecordMerge(t, remote, first, first)
	looptest.RecordMerge(t, remote, commit, first)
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
			s := &Reconciler{Cache: &Cache{}, Host: hosting.Host{Stage: &stage.Stage{Now: time.Now, DefaultEnv: "prod"}, Store: oneRun{run: hosting.Run{Apply: &tt.run}}}}
			ready := func(asked bool) error {
				return s.Ready(t.Context(), applying.ApplyInput{Client: looptest.Cloned(t, remote), Branch: "main", Env: "prod"}, asked)
			}
			if err := ready(true); err != nil {
				t.Errorf("asked for: %v", err)
			}
			err := ready(false)
			if _, refused := errors.AsType[*repository.Refusal](err); refused != (tt.refused != "") || refused && !strings.Contains(err.Error(), tt.refused) || !refused && err != nil {
				t.Errorf("found due: %v", err)
			}
		})
	}
}

type oneRun struct {
	hosting.NoStore
	run hosting.Run
}

func (e oneRun) NewestRun(context.Context, engine.Repo, string, string) (hosting.Run, bool, error) {
	return e.run, true, nil
}

type queued struct {
	hosting.NoQueue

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
		s := &Reconciler{Cache: &Cache{}, Host: hosting.Host{Stage: &stage.Stage{Now: time.Now, DefaultEnv: "prod"}, Store: hosting.NoStore{}, Queue: next, Facts: hosting.NoFacts{}, Poster: &hosting.Poster{Posts: hosting.NoPosts{}}}}
		if _, err := s.Branch(t.Context(), looptest.Cloned(t, remote), "main"); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(next.jobs, " "); got != want {
			t.Errorf("queued %q, want %q", got, want)
		}
		looptest.RecordMerge(t, remote, tip, first)
	}
}
