package scaffold

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func rootCode(key string) string {
	return "terraform {\nbackend \"s3\" {\nbucket = \"b\"\nkey = \"" + key + "\"\n}\n}\n" + plainCode + "\n"
}

// fill writes roots, and pairs of a file's name and text. A text that starts with "->" makes a link.
func fill(tb testing.TB, dir, roots string, files ...string) Options {
	tb.Helper()
	for root := range strings.FieldsSeq(roots) {
		write(tb, dir, root+"/main.tf", rootCode(root))
	}
	for pair := range slices.Chunk(files, 2) {
		if target, isLink := strings.CutPrefix(pair[1], "->"); !isLink {
			write(tb, dir, pair[0], pair[1])
		} else if err := os.Symlink(target, filepath.Join(dir, pair[0])); err != nil {
			tb.Fatal(err)
		}
	}
	return Options{Dir: dir}
}

func mustRun(tb testing.TB, o Options) *Result {
	tb.Helper()
	r, err := run(tb, o)
	if err != nil {
		tb.Fatal(err)
	}
	return r
}

func TestVisibleFactsAreUsedOrNamed(t *testing.T) {
	t.Parallel()
	const readsProd = "data \"terraform_remote_state\" \"p\" {\nbackend = \"s3\"\nconfig = {bucket = \"b\", key = \"prod\"}\n}"
	for _, tt := range []struct {
		roots string
		files []string
		want  string
	}{
		{"prod staging dev", nil, `[{dev [] [] true} {staging [dev] [] true} {prod [staging] [] true}]`},
		{"envs/dev/a envs/prod/a", nil, `{"match": "envs/{env}/{app}", "env": "{env}"}`},
		{"envs/dev/a envs/prod/prod", nil, `"envs/`},
		{"prod staging uat dev", nil, `{staging [dev] [] true} {uat [dev] [] true} {prod [staging uat] [] true}`},
		{"prod staging uat", nil, `{"name": "prod", "after": ["staging", "uat"]}`},
		{"envs/dev1/a envs/dev2/a envs/prod/a", nil, `{prod [dev1 dev2] [] true}`},
		{"prod staging dev", []string{"dev/read.tf", strings.Replace(readsProd, "prod", "staging", 1)}, `{prod [dev staging] [] true}`},
		{"prod dev", []string{"dev/read.tf", readsProd}, `{prod [] [] true}`},
		{"a", []string{".terrateam/config.yml", ""}, `"applyOnMerge": false, "blockMerge": false`},
		{"a", []string{".spacelift/config.yml", ""}, `"guess": ["workspace"]`},
		{"a", []string{"Makefile", "up:\n\tterraform apply"}, `applier make: Makefile`},
		{"a", []string{"Makefile", "# terraform apply", "examples/Makefile", "up:\n\tterraform apply"}, `"applyOnMerge": true`},
		{"a", []string{"Makefile", "up:\n\t./tools/run.sh apply $(ENV)"}, `applier make: Makefile`},
		{"a", []string{"Makefile", "%:\n\tterraform \\\r\n\t  -chdir=a \\\r\n\t  $@\r\n"}, `applier make: Makefile`},
		{"a", []string{"Makefile", "plan:\n\t./tf.sh prod\n\tterraform $(FLAGS) plan", "tf.sh", `terraform plan "$@"`}, `"applyOnMerge": true`},
		{"a", []string{"deploy.sh", "  terraform $ACTION -auto-approve -var-file=x.tfvars"}, `applier a script: deploy.sh`},
		{"a", []string{"ci/buildspec-prod.yml", "commands:\n  - A=1 ./tf.sh $VERB", "tf.sh", `exec terraform -chdir=a "$1"`}, `applier a pipeline: ci/buildspec-prod.yml`},
		{"a", []string{"ci/Jenkinsfile.prod", "  sh 'python3 ship.py'", "ship.py", `run(["terraform", "-chdir=a", "apply"])`}, `applier a pipeline`},
		{"a", []string{"package.json", "{\"scripts\": {\n  \"up:prod\": \"terraform apply\"\n}}"}, `applier npm`},
		{"a", []string{"package.json", "{\"scripts\": {\n  \"test\": \"node test.js\"\n}}"}, `"applyOnMerge": true`},
		{"a", []string{"Jenkinsfile", "sh 'terraform apply'"}, `applier Jenkins`},
		{"a", []string{"scripts/x.sh", "terraform init -backend-config=key=$1"}, `"guess": ["backendConfig"]`},
		{"a", []string{"a/prod.tfbackend", `key = "x"`}, `"guess": ["backendFiles"]`},
		{"a", []string{"atlantis.yaml", "projects: [{dir: a, workspace: w, execution_order_group: 2}]"}, `"order": 2, "env": "w", "guess": ["workspace"]`},
		{"a b", []string{"a/run.sh", `tofu "$@"`}, `warning binary ["b"]`},
		{"a", []string{".tool-versions", "\ufeffterraform 1.5.7\r\nterraform-docs 1\r\n"}, `[".tool-versions (terraform 1.5.7)"]`},
		{"a", []string{".config/mise.toml", "[tools]\n\"aqua:opentofu/opentofu\" = { version = \"1.8\" }"}, `(opentofu 1.8)`},
		{"a", []string{".github/CODEOWNERS", "* @x"}, `"codeowners": ".github/CODEOWNERS"`},
		{"envs/dev/a envs/prod/a envs/prod02-eu/a", nil, `{"dir": "envs/prod02-eu/a", "env": "prod", "guess": ["env"]}`},
		{"a", []string{"common/x.tf", `output "x" { value = 1 }`, "a/x.tf", "->../common/x.tf"}, `skipped common: module`},
		{"a b", []string{"b/x.tf", "", "a/x.tf", "->../b/x.tf"}, `{"match": "{app}", "name"`},
	} {
		r := mustRun(t, fill(t, t.TempDir(), tt.roots, tt.files...))
		if got := describe(r) + fmt.Sprint(r.Envs); !strings.Contains(got, tt.want) {
			t.Errorf("%q: want %s in\n%s", tt.files, tt.want, got)
		}
	}
}

func TestAnEnvironmentIsAddedWithoutLosingASetting(t *testing.T) {
	t.Parallel()
	const (
		rule     = `"rules": [{"match": "envs/{env}/{app}", "env": "{env}"}]`
		defaults = `"defaults": {"branch": "main", "applyOnMerge": true}, `
	)
	// The new text goes between the marks.
	for _, tt := range []struct{ config, bot, exclude string }{
		{rule, defaults + `"envs": [{"name": "dev", "approvers": ["github:a"]}«, {"name": "prod", "after": "dev"}»]`, ""},
		{rule, defaults + `"envs": [{"name": "dev"}]`, "envs/prod"},
		{`"roots": {"x": {"dir": "envs/dev/a"}}`, defaults + `"envs": [{"name": "dev"«, "components": ["dev-*", "x"]»}«, {"name": "prod", "after": "dev"}»]`, ""},
		{rule, `"envs": [{"name": "dev", "branch": "main", "requireReview": true}«, {"name": "prod", "branch": "main", "applyOnMerge": true, ` +
			`"blockMerge": false, "requireReview": true, "applyBy": "root", "gate": "pr-apply-prod", "components": ["prod-*"]}»]`, ""},
	} {
		before, want := versionsOf(`{"name": "x", "schema": 1, "x-bot": {"greenOnMerge": true, ` + tt.bot + "}}")
		o := fill(t, t.TempDir(), "envs/dev/a envs/prod/a", "chant.workspace.json", before, "chant.config.json", `{"terraform": {"plainRoots": true, `+tt.config+"}}")
		o.Exclude = strings.Fields(tt.exclude)
		mustRun(t, o)
		if got, _ := os.ReadFile(filepath.Join(o.Dir, "chant.workspace.json")); string(got) != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestNothingOutsideTheCheckoutIsRead(t *testing.T) {
	t.Parallel()
	// With each file inside the checkout, the result has the word.
	for _, tt := range []struct{ name, text, word string }{
		{"atlantis.yaml", "marker: 1", "marker"},
		{"digger.yml", "marker: 1", "marker"},
		{"repos.yaml", "policies: {policy_sets: [name: marker]}", "marker"},
		{"chant.workspace.json", `{"marker": 1}`, "marker"},
		{".tool-versions", "terraform 1.marker", "marker"},
		{"Makefile", "terraform apply", "applier"},
		{".github/workflows/ci.yml", "on: push\njobs: {marker: {}}", "marker"},
		{"a/more.tf", `variable "marker" {}`, "marker"},
		{"a/.terraform.lock.hcl", `provider "registry.opentofu.org/a/b" {}`, "tofu"},
	} {
		outside := fill(t, t.TempDir(), "", "file", tt.text).Dir
		up := strings.Repeat("../", 1+strings.Count(tt.name, "/"))
		for _, text := range []string{tt.text, "->" + outside + "/file", "->" + up + filepath.Base(outside) + "/file"} {
			r, err := run(t, fill(t, t.TempDir(), "a", ".github/workflows/README", "", tt.name, text))
			said := fmt.Sprint(err)
			if r != nil {
				said += describe(r) + fmt.Sprint(r.Warnings)
			}
			if strings.Contains(said, tt.word) != (text == tt.text) {
				t.Errorf("%s as %s:\n%s", tt.name, text, said)
			}
		}
	}
}

func TestNothingIsExecuted(t *testing.T) {
	t.Parallel()
	marker := filepath.Join(t.TempDir(), "ran")
	mustRun(t, fill(t, t.TempDir(), "a",
		"a/terragrunt.hcl", `inputs = { x = run_cmd("touch", "`+marker+`") }`, "Makefile", "X := $(shell touch "+marker+")",
		"digger.yml", "projects: [dir: a]\nworkflows: {default: {plan: {steps: [run: touch "+marker+", plan]}}}"))
	if _, err := os.Stat(marker); err == nil {
		t.Error("a command ran")
	}
}

func TestALargeFileIsRefused(t *testing.T) {
	t.Parallel()
	for want, text := range map[string]string{"limit of 4 MiB": strings.Repeat("#", 4<<20+1), "too many keys": strings.Repeat("a: 1\n", 10_001)} {
		if _, err := run(t, fill(t, t.TempDir(), "a", "digger.yml", text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// BenchmarkVarFiles reports the time for 2,000 var files of one directory over that for 200.
func BenchmarkVarFiles(b *testing.B) {
	spent := map[int]time.Duration{}
	for b.Loop() {
		for _, n := range []int{200, 2000} {
			o := fill(b, b.TempDir(), "app", "app/vars.tf", `variable "x" {}`)
			for i := range n {
				write(b, o.Dir, fmt.Sprintf("app/t%d.tfvars", i), "x = 1")
			}
			start := time.Now()
			if r := mustRun(b, o); len(r.Roots) != n {
				b.Fatal(len(r.Roots))
			}
			spent[n] += time.Since(start)
		}
	}
	b.ReportMetric(float64(spent[2000])/float64(spent[200]), "ratio")
}
