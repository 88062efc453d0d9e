//go:build e2e || soak

package forgejo_test

import (
	"encoding/base64"
	"errors"
	"strings"
	"testing"

	"github.com/chant-bot/chant/forges"
)

const applyWorkflow = `name: chant-pr-prod
on:
  push:
  workflow_dispatch:
    inputs:
      green_sha: {type: string}
jobs:
  apply:
    runs-on: docker
    steps: [{run: chant ci run apply}]
`

// applyJobs needs no runner: the runs stay queued.
func (w *journey) applyJobs(t *testing.T) {
	w.Do(t, "alice", "POST", "repos/acme/infra/contents/.gitea/workflows/chant.yml",
		object{"content": base64.StdEncoding.EncodeToString([]byte(applyWorkflow))}, nil)
	job := forges.ApplyJob{File: "chant.yml", Branch: "main", Commit: w.head}
	if _, err := w.conn.LastApply(t.Context(), w.repo, job); err == nil || !strings.Contains(err.Error(), "Owners team") {
		t.Errorf("listing runs as an administrator: %v", err)
	}
	w.Do(t, "boss", "PUT", "teams/1/members/chant", nil, nil) // acme's Owners
	var last forges.JobRun
	for range 2 {
		if err := w.conn.StartApply(t.Context(), w.repo, job); err != nil {
			t.Fatal(err)
		}
		run := must(w.conn.LastApply(t.Context(), w.repo, job))(t)
		if run.ID <= last.ID || !run.Running || !strings.HasPrefix(run.URL, w.URL+"/acme/infra/actions/runs/") {
			t.Fatalf("the run after %+v is %+v", last, run)
		}
		last = run
	}
	job.File = "missing.yml"
	if run := must(w.conn.LastApply(t.Context(), w.repo, job))(t); run.ID != 0 {
		t.Errorf("another workflow has the run %+v", run)
	}
	if err := w.conn.StartApply(t.Context(), w.repo, job); !errors.Is(err, forges.ErrNotFound) {
		t.Errorf("starting a missing workflow: %v", err)
	}
}
