//go:build e2e || soak

package main

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"
	"go.yaml.in/yaml/v3"

	"github.com/chant-bot/chant/app/cli"
)

// pipelineVariants are arguments of chant build in testdata/pipelines/workspace.txtar.
var pipelineVariants = map[string]string{
	"record": "--env prod --install ci/install",
	"apply":  "--env prod --apply-on-merge",
	"waves":  "--env prod --apply-on-merge --wave-gate release --require-review --install ci/install --runner self-hosted,linux --pass-env default,TF_VAR_* infra/dns",
	"server": "--apply-on-merge --env stage --install ci/install --image tools:1 --report-url https://chant.example.com/api/v1/reports",
}

// eachPipeline generates every variant for the forges, and passes the files' paths and the command's output to check.
func eachPipeline(t *testing.T, forges string, check func(t *testing.T, files []string, output string)) {
	t.Helper()
	workspace, err := txtar.ParseFile("testdata/pipelines/workspace.txtar")
	if err != nil {
		t.Fatal(err)
	}
	for forge := range strings.FieldsSeq(forges) {
		for variant, flags := range pipelineVariants {
			t.Run(forge+"-"+variant, func(t *testing.T) {
				t.Parallel()
				dir := t.TempDir()
				if err := txtar.Write(workspace, dir); err != nil {
					t.Fatal(err)
				}
				os.Mkdir(dir+"/.git", 0o755)
				os.MkdirAll(dir+"/.forgejo/workflows", 0o755)
				os.Rename(dir+"/login."+forge, dir+"/infra/dns/chant.ci.prod.yml")
				var out strings.Builder
				for _, line := range []string{"build --components --pr-loop --generate " + forge + " " + flags, "workspace check"} {
					if code := execute(t.Context(), strings.Fields(line), &cli.Host{Dir: dir, Stdout: &out, Stderr: &out}); code != 0 {
						t.Fatalf("chant %s: exit code %d\n%s", line, code, &out)
					}
				}
				files, _ := filepath.Glob(dir + "/." + forge + "/*/chant-*.yml")
				if len(files) == 0 {
					t.Fatalf("no files were generated:\n%s", &out)
				}
				check(t, files, out.String())
			})
		}
	}
}

func TestPipelinesMatchGoldenFiles(t *testing.T) {
	t.Parallel()
	eachPipeline(t, "github gitlab forgejo", func(t *testing.T, files []string, output string) {
		t.Helper()
		got := &txtar.Archive{Comment: []byte(output)}
		for _, name := range files {
			data, _ := os.ReadFile(name)
			if err := yaml.Unmarshal(data, new(any)); err != nil {
				t.Errorf("%s: %v", name, err)
			}
			got.Files = append(got.Files, txtar.File{Name: filepath.Base(name), Data: data})
		}
		name := "testdata/pipelines/" + filepath.Base(t.Name()) + ".golden"
		if *update {
			os.WriteFile(name, txtar.Format(got), 0o644)
		}
		want, _ := os.ReadFile(name)
		if diff := cmp.Diff(string(want), string(txtar.Format(got))); diff != "" {
			t.Errorf("%s differs; run with -update if that is intended:\n%s", name, diff)
		}
	})
}

func TestPipelineCommandsParse(t *testing.T) {
	t.Parallel()
	eachPipeline(t, "github gitlab forgejo", func(t *testing.T, files []string, _ string) {
		t.Helper()
		for _, name := range files {
			data, _ := os.ReadFile(name)
			lines := regexp.MustCompile(`chant ci .*`).FindAllString(string(data), -1)
			if len(lines) == 0 && filepath.Base(name) != "chant-review.yml" {
				t.Errorf("%s runs no chant command", name)
			}
			for _, line := range lines {
				args := strings.Fields(line)[1:]
				if slices.Contains(args, "plan") {
					args = append(args, "--base=main", "--pr=1") // a job sets these in its environment
				}
				parser, _ := newParser(new(commands), io.Discard, io.Discard, func(int) {})
				if _, err := parser.Parse(args); err != nil {
					t.Errorf("%s: %v", line, err)
				}
			}
		}
	})
}
