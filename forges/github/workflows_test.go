package github_test

import (
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/green"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/forges/forgetest"
	"github.com/chant-bot/chant/forges/github"
)

// afterResponse is a transport that calls itself after each response.
type afterResponse func(path string)

func (f afterResponse) RoundTrip(r *http.Request) (*http.Response, error) {
	defer f(r.URL.Path)
	return http.DefaultTransport.RoundTrip(r)
}

func TestAStatusDoesNotHideACheckThatFailedBetweenTwoReads(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	sha, reported := must(w.repo.Head("main"))(t), false
	report := afterResponse(func(path string) {
		if reported || !strings.Contains(path, sha) {
			return
		}
		reported = true
		must(w.repo.SetCheck(sha, "test", "completed", "failure"))(t)
		if err := w.forge.SetStatus(t.Context(), w.key, sha, forges.Status{Context: "test", State: forges.StatusSuccess}); err != nil {
			t.Error(err)
		}
	})
	all := connect(t, github.Config{Instance: instance, APIURL: w.APIURL(), AppID: w.app.ID, PrivateKey: w.app.PrivateKeyPEM(), Transport: report})
	runs := must(must(all.For(t.Context(), w.key))(t).CheckRuns(t.Context(), w.key, sha))(t)
	g := project.Green{Phases: map[string]project.Phase{"check": {Runs: []string{"test"}}}, Require: []string{"check"}}
	if got := green.Judge(g, runs).State; got != green.Fail {
		t.Fatalf("the commit is %s with %+v", got, runs)
	}
}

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
		{forgetest.Origin{Ref: "new-branch"}, "skipped", green.Pass},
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
			o.Permissions = forgetest.DefaultPermissions()
			if granted {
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
