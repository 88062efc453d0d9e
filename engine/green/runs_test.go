package green

import (
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine/project"
)

func requiring(patterns ...string) project.Green {
	return project.Green{Phases: map[string]project.Phase{"check": {Runs: patterns}}, Require: []string{"check"}}
}

func TestWhichLaterRunReplacesAFailure(t *testing.T) {
	t.Parallel()
	commit := strings.Repeat("a", 40)
	for name, c := range map[string]struct {
		later CheckRun
		want  State
	}{
		"a re-run":         {CheckRun{Ref: "main"}, Pass},
		"a merge queue":    {CheckRun{Ref: "gh-readonly-queue/main/pr-1"}, Pass},
		"a similar branch": {CheckRun{Ref: "ci/green/fix"}, Pass},
		"the green tag":    {CheckRun{Ref: GreenPrefix + commit}, Fail},
		"the revoked tag":  {CheckRun{Ref: RevokedPrefix + commit}, Fail},
		"another workflow": {CheckRun{Workflow: "other"}, Fail},
		"a schedule":       {CheckRun{Scheduled: true}, Fail},
	} {
		c.later.ID, c.later.Name, c.later.Status, c.later.Conclusion = 2, "test", "completed", "success"
		runs := []CheckRun{{ID: 1, Name: "test", Status: "completed", Conclusion: "failure"}, c.later}
		if got := Judge(requiring("test"), runs).State; got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestAScheduledRunCountsOnlyWhereNothingElseMatches(t *testing.T) {
	t.Parallel()
	runs := []CheckRun{
		{ID: 1, Name: "test", Status: "completed", Conclusion: "success"},
		{ID: 2, Name: "nightly", Status: "completed", Conclusion: "failure", Scheduled: true},
	}
	for pattern, want := range map[string]State{"*": Pass, "nightly": Fail} {
		if got := Judge(requiring(pattern), runs).State; got != want {
			t.Errorf("%s: %s, want %s", pattern, got, want)
		}
	}
}

func TestAPushOfAnUnknownRefIsIgnoredOnlyAfterTheTag(t *testing.T) {
	t.Parallel()
	g, commit := requiring("test"), strings.Repeat("a", 40)
	passed := CheckRun{ID: 2, PushID: 1, Name: "test", Status: "completed", Conclusion: "success"}
	due := Due(g, commit, "main", nil, Judge(g, []CheckRun{passed}), time.Time{})
	tagged := []Tag{{Name: due.Name, Commit: commit, Message: due.Message}}
	for name, c := range map[string]struct {
		tags []Tag
		push int64
		want State
	}{
		"the tag's run":        {tagged, 3, Pass},
		"a re-run":             {tagged, 1, Fail},
		"a fast-forward merge": {nil, 3, Fail},
		"a lightweight tag":    {[]Tag{{Name: due.Name, Commit: commit}}, 3, Fail},
	} {
		runs := []CheckRun{passed, {ID: 4, PushID: c.push, Name: "test", Status: "completed", Conclusion: "failure"}}
		if got := Judge(g, BeforeTag(commit, c.tags, runs)).State; got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
