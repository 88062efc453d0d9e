package github_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges/forgetest"
)

func TestChecksAreJudgedWithTheChecksPermissionAlone(t *testing.T) {
	t.Parallel()
	w := newWorld(t, func(o *forgetest.AppOptions) { o.Permissions = map[string]string{"metadata": "read", "checks": "read"} })
	sha := must(w.repo.Head("main"))(t)
	g := project.Green{Phases: map[string]project.Phase{"check": {Runs: []string{"test"}}}, Require: []string{"check"}}
	for _, step := range []struct {
		origin     forgetest.Origin
		conclusion string
		want       green.State
	}{
		{forgetest.Origin{Ref: "gh-readonly-queue/main/pr-1"}, "skipped", green.Fail},
		{forgetest.Origin{}, "success", green.Pass},
		{forgetest.Origin{Ref: green.GreenPrefix + sha}, "failure", green.Pass},
		{forgetest.Origin{Workflow: "other"}, "failure", green.Fail},
		{forgetest.Origin{}, "success", green.Fail},
	} {
		if err := w.repo.AddCheck(step.origin, sha, "test", step.conclusion); err != nil {
			t.Fatal(err)
		}
		if got := green.Judge(g, must(w.forge.CheckRuns(t.Context(), w.key, sha))(t)).State; got != step.want {
			t.Fatalf("%+v: got %s", step, got)
		}
	}
}

func TestGitUsesTheWorkflowsPermissionWhereGranted(t *testing.T) {
	t.Parallel()
	for _, granted := range []bool{false, true} {
		w := newWorld(t, func(o *forgetest.AppOptions) {
			if o.Permissions = forgetest.DefaultPermissions(); granted {
				o.Permissions["workflows"] = "write"
			}
		})
		for _, text := range []string{"old", "new"} {
			must(w.repo.Commit("main", map[string]string{".github/workflows/ci.yml": text}, w.alice))(t)
		}
		header := must(w.forge.GitHeader(t.Context(), w.key))(t)
		out, err := exec.CommandContext(t.Context(), "git", "-C", w.repo.Dir(), "-c", "http.extraHeader="+header,
			"push", w.repo.GitURL(), "main~1:refs/tags/old").CombinedOutput()
		if (err == nil) != granted || strings.Contains(string(out), "`workflows` permission") == granted {
			t.Errorf("granted %v: %v: %s", granted, err, out)
		}
	}
}
