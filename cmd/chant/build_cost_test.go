//go:build e2e || soak

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/app/cli"
	"github.com/chant-bot/chant/forges/forgetest"
)

type billedWorkflow struct {
	Name string
	On   struct {
		Schedule []struct{ Cron string }
		After    struct{ Workflows []string } `yaml:"workflow_run"`
	}
	Jobs map[string]struct{ If string }
}

// minutes is what one run and the runs that follow it are billed: a minute for each job. A job counts
// unless its condition names only other events.
func (w billedWorkflow) minutes(event string, all []billedWorkflow) (n int) {
	for _, j := range w.Jobs {
		if strings.Contains(j.If, "'"+event+"'") || !strings.Contains(j.If, "event_name ==") || strings.Contains(j.If, "event_name !=") {
			n++
		}
	}
	for _, next := range all {
		if slices.Contains(next.On.After.Workflows, w.Name) {
			n += next.minutes("workflow_run", all)
		}
	}
	return n
}

// runsPerDay reads the minute and the hour of a schedule: each a number or */N.
func runsPerDay(cron string) int {
	runs := 1
	for i, size := range []int{60, 24} {
		field := strings.Fields(cron)[i]
		if step, ok := strings.CutPrefix(field, "*/"); ok {
			runs *= (size-1)/forgetest.Must(strconv.Atoi(step)) + 1
		} else if _, err := strconv.Atoi(field); err != nil {
			runs *= size
		}
	}
	return runs
}

func TestIdleGitHubPipelinesAreCheap(t *testing.T) {
	t.Parallel()
	docs := string(forgetest.Must(os.ReadFile("../../docs/guides/pipelines.md")))
	for _, ci := range []string{"jobs: {test: {}}", "jobs: {}"} {
		dir, envs := t.TempDir(), []string{"a", "b", "c", "d", "e"}
		os.MkdirAll(dir+"/.github/workflows", 0o755)
		os.WriteFile(dir+"/.github/workflows/ci.yml", []byte(ci), 0o644)
		os.WriteFile(dir+"/chant.workspace.json", []byte(`{"name": "w", "schema": 1, "ci": {"green": {"branch": "main", "phases": {"a": ["test"]}, "require": ["a"]}}}`), 0o644)
		for i, env := range envs {
			var out strings.Builder
			line := "build --components --pr-loop --generate github --apply-on-merge --env " + env
			if code := execute(t.Context(), strings.Fields(line), &cli.Host{Dir: dir, Stdout: &out, Stderr: &out}); code != 0 {
				t.Fatalf("chant %s: exit code %d\n%s", line, code, &out)
			}
			var all []billedWorkflow
			for _, name := range forgetest.Must(filepath.Glob(dir + "/.github/workflows/chant-*.yml")) {
				var w billedWorkflow
				if err := yaml.Unmarshal(forgetest.Must(os.ReadFile(name)), &w); err != nil {
					t.Fatal(err)
				}
				all = append(all, w)
			}
			minutes := 0
			for _, w := range all {
				for _, s := range w.On.Schedule {
					minutes += 31 * runsPerDay(s.Cron) * w.minutes("schedule", all)
				}
			}
			if minutes == 0 || minutes > 300 || !strings.Contains(docs, fmt.Sprintf(" %d minutes a month", minutes)) {
				t.Errorf("%s, %d environments: %d minutes a month; want 1 to 300, as stated in docs/guides/pipelines.md", ci, i+1, minutes)
			}
		}
	}
}
