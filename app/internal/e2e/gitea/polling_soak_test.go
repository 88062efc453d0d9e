//go:build soak

package gitea_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chant-bot/chant/app/cli"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestPollingAppliesTwoMergesTogether(t *testing.T) {
	t.Parallel()
	dir, clone := t.TempDir(), t.TempDir()
	files := map[string]string{
		"chant.workspace.json": `{"name": "w", "schema": 1, "ci": {"green": {"branch": "main", "phases": {"check": ["lint"]}, "require": ["check"]}}}`,
		"chant.config.json":    `{"lexicons": ["terraform"], "terraform": {"roots": {"a": {"dir": "a"}, "b": {"dir": "b"}}}}`,
	}
	for _, root := range []string{"a", "b"} {
		files[root+"/main.tf"] = fmt.Sprintf("terraform {\n  backend \"local\" { path = %q }\n}\n", filepath.Join(dir, root+".tfstate"))
		files[root+".component.yaml"] = fmt.Sprintf("name: %s\ndependsOn: []\ndeploy: [{phase: Apply, steps: [{kind: terraform-apply, root: %[1]s}]}]\n", root)
	}
	w := newWorld(t, dir, files)
	gittest.Run(t, clone, "clone", "-q", strings.Replace(w.URL, "://", "://chant:"+w.token+"@", 1)+"/"+w.repo+".git", ".")
	var calls atomic.Int64
	api := httptest.NewServer(http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		calls.Add(1)
		w.api.Config.Handler.ServeHTTP(to, r)
	}))
	defer api.Close()
	started, planner := filepath.Join(dir, "started"), filepath.Join(dir, "terraform")
	if err := os.WriteFile(planner, fmt.Appendf(nil, "#!/bin/sh\n: >%q\nexec %q \"$@\"\n", started, testenv.Planner(t)), 0o700); err != nil {
		t.Fatal(err)
	}
	poll := func() {
		t.Helper()
		host := &cli.Host{Stdout: t.Output(), Stderr: t.Output(), Dir: clone, Now: time.Now, Environ: []string{
			"CHANT_FORGE_TOKEN=" + w.token, "GITHUB_REPOSITORY=" + w.repo, "GITHUB_SERVER_URL=" + w.URL, "GITHUB_API_URL=" + api.URL + "/api/v1",
		}}
		if err := cli.CIServe(t.Context(), host, cli.CIServeOptions{
			CommonOptions: cli.CommonOptions{Env: "prod", Output: ".chant/pr", Run: cli.RunOptions{Isolation: "none", Terraform: planner, Writable: []string{dir}}},
			ApplyOnMerge:  true, Once: true, Interval: time.Second, StateDir: ".chant/ci",
		}); err != nil {
			t.Fatal(err)
		}
	}

	var pulls []pull
	for _, root := range []string{"a", "b"} {
		pulls = append(pulls, w.propose(root, "Add "+root, map[string]string{root + "/new.tf": `resource "terraform_data" "added" {}`}))
	}
	poll()
	w.post("alice", pulls[0], w.line(pulls[0], "pr-1"))
	w.reviews("alice", pulls[1], w.line(pulls[1], "pr-2"))
	poll()
	merged := ""
	for _, p := range pulls {
		w.noted(p, "Approved by ")
		merged = w.merge(p, "squash")
	}
	w.as("ci", "POST", "statuses/"+merged, object{"context": "lint", "state": "success"}, nil)
	poll()
	w.status(merged, "chant/apply", "success", "2 roots, 2 resources changed")
	if record := w.read("chant/lifecycle", "_green-applies/prod.json"); !strings.Contains(record, merged) || !strings.Contains(record, `"via": "merges"`) {
		t.Errorf("the apply record: %s", record)
	}
	for _, root := range []string{"a", "b"} {
		if state := must(os.ReadFile(filepath.Join(dir, root+".tfstate")))(t); !strings.Contains(string(state), `"added"`) {
			t.Errorf("%s was not applied: %s", root, state)
		}
	}

	if err := os.Remove(started); err != nil {
		t.Fatal(err)
	}
	calls.Store(0)
	poll()
	if _, err := os.Stat(started); err == nil || calls.Load() > 3 {
		t.Errorf("an idle poll made %d API calls; Terraform started: %t", calls.Load(), err == nil)
	}
}
