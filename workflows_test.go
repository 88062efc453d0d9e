package chant_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

type workflow struct {
	On   map[string]yaml.Node `yaml:"on"`
	Jobs map[string]struct {
		Uses     string    `yaml:"uses"`
		Needs    yaml.Node `yaml:"needs"`
		Strategy struct {
			Matrix map[string][]string `yaml:"matrix"`
		} `yaml:"strategy"`
		With      map[string]string        `yaml:"with"`
		Container struct{ Options string } `yaml:"container"`
		Steps     []struct{ Run string }   `yaml:"steps"`
	} `yaml:"jobs"`
}

func readWorkflow(t *testing.T, name string) (w workflow) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(".github", "workflows", name))
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(text, &w); err != nil {
		t.Fatal(err)
	}
	return w
}

func TestTheWorkflowsRunEveryLevel(t *testing.T) {
	t.Parallel()
	soak := matches(t, "Makefile", `(?m)^soak: ([^#\n]*)`)
	if len(soak) == 0 {
		t.Fatal("the target soak has no parts")
	}
	for _, tc := range []struct {
		file, trigger string
		targets       []string
	}{
		{"ci.yml", "pull_request", []string{"format", "lint", "verify", "test", "e2e"}},
		{"soak.yml", "schedule", soak},
	} {
		w := readWorkflow(t, tc.file)
		if _, ok := w.On[tc.trigger]; !ok {
			t.Errorf("%s does not start on %s", tc.file, tc.trigger)
		}
		var targets []string
		for _, job := range w.Jobs {
			targets = append(targets, strings.Fields(strings.Join(job.Strategy.Matrix["targets"], " ")+" "+job.With["targets"])...)
		}
		for _, target := range tc.targets {
			if !slices.Contains(targets, target) {
				t.Errorf("%s does not run %s", tc.file, target)
			}
		}
	}
}

func TestTheHostedRunnerAllowsTheSandbox(t *testing.T) {
	t.Parallel()
	job := readWorkflow(t, "level.yml").Jobs["run"]
	var script strings.Builder
	for _, step := range job.Steps {
		script.WriteString(step.Run)
	}
	before, _, _ := strings.Cut(script.String(), ".ci/run")
	if !strings.Contains(before, "kernel.apparmor_restrict_unprivileged_userns=0") || !strings.Contains(job.Container.Options, "--privileged") {
		t.Error("level.yml does not let an ordinary user create user namespaces before .ci/run")
	}
}

func TestAReleaseWaitsForCIAndTheSoak(t *testing.T) {
	t.Parallel()
	jobs := readWorkflow(t, "release.yml").Jobs
	for _, gate := range []string{"ci", "soak", "govulncheck"} {
		if got := jobs[gate].Uses; got != "./.github/workflows/"+gate+".yml" {
			t.Errorf("the job %s uses %q", gate, got)
		}
		for name, job := range jobs {
			waits := slices.ContainsFunc(job.Needs.Content, func(n *yaml.Node) bool { return n.Value == gate })
			if job.Uses == "" && !waits {
				t.Errorf("the job %s does not need %s", name, gate)
			}
		}
	}
}
