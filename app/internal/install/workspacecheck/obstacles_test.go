package workspacecheck_test

import (
	"maps"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/app/internal/dev/pasted"
	"github.com/chant-bot/chant/app/internal/host/builtin"
	"github.com/chant-bot/chant/app/internal/install/workspacecheck"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/drivers/tfscan"
)

type files = map[string]string

const (
	workspace = "chant.workspace.json"
	config    = "chant.config.json"
	workflow  = ".github/workflows/ci.yml"
	backend   = "terraform {\n  backend \"s3\" {\n    bucket = \"b\"\n    key = \"k\"\n  }\n}\n"
	prod      = `{"name": "prod", "applyOnMerge": true`
	jobs      = "\njobs: {lint: {runs-on: any, steps: [{run: make}]}}\n"
	clone     = "git init -q && git remote add origin git@github.com:acme/infra && git symbolic-ref refs/remotes/origin/HEAD refs/remotes/origin/"
)

func bot(fields string) string {
	return `{"name": "w", "schema": 1, "ci": {"green": {"branch": "main", "phases": {"ci": ["lint"]}, "require": ["ci"]}}, "x-bot": {` + fields + `}}`
}

func envs(list string) string { return bot(`"envs": [` + list + `]`) }

func roots(list string) string { return `{"terraform": {"plainRoots": true, "roots": {` + list + `}}}` }

func component(fields, step string) string {
	return `{"name": "app", "dependsOn": [], ` + fields + `"deploy": [{"phase": "Apply", "steps": [` + step + `]}]}`
}

// edit changes a workspace that has no obstacle. want has a pattern for each finding, one a line.
type edit struct {
	files     files
	script    string
	pipelines map[string]bool
	want      string
}

func (e edit) run(t *testing.T) {
	t.Parallel()
	all := files{workspace: envs(prod + "}"), config: roots(`"app": {"dir": "app"}`), "app/main.tf": backend, workflow: "on: push" + jobs}
	maps.Copy(all, e.files)
	tree := fstest.MapFS{}
	for name, text := range all {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, tree); err != nil {
		t.Fatal(err)
	}
	script := exec.CommandContext(t.Context(), "sh", "-c", e.script)
	script.Dir = dir
	if out, err := script.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	got := e.check(t, dir)
	if !regexp.MustCompile("^" + e.want + "$").MatchString(got) {
		t.Errorf("got:\n%s\nwant:\n%s", got, e.want)
	}
	if pasted.Follow(t, dir, got) == 0 {
		return
	}
	after := e.check(t, dir)
	for line := range strings.SplitSeq(got, "\n") {
		if problem, _, _ := strings.Cut(line, "; "); strings.Contains(line, "add t") && strings.Contains(after, problem) {
			t.Errorf("the block did not fix %q:\n%s", line, after)
		}
	}
}

func (e edit) check(t *testing.T, dir string) string {
	t.Helper()
	w, err := tfscan.Load(dir, declare.Options{})
	if err != nil {
		t.Fatal(err)
	}
	found, err := workspacecheck.Search{Checkout: repository.Unpacked(dir, w), Envs: w.Declaration.Envs("prod"), Kinds: builtin.Kinds(), Pipelines: e.pipelines}.Find(t.Context())
	var lines []string
	for _, f := range found {
		if f.Info {
			f.Check = "info " + f.Check
		}
		lines = append(lines, f.Check+": "+f.Message)
	}
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(lines, "\n")
}

func TestRoots(t *testing.T) {
	t.Parallel()
	const unclaimed = `{"terraform": {"roots": {"app": {"dir": "app"}}}}`
	const calls = backend + `module "m" { source = "../m" }`
	const op = "name: look\noverview: Look\nphases: [{phase: Plan, steps: [{kind: terraformPlan, id: p, root: app}]}]"
	for name, e := range map[string]edit{
		"sound":              {},
		"without plainRoots": {files: files{config: unclaimed}, want: "not-deployed: .*root app; .*plainRoots.*\nnever-applies: .*has no roots.*"},
		"only in an Op":      {files: files{config: unclaimed, workspace: bot(""), "look.op.yaml": op}},
		"in no environment":  {files: files{workspace: envs(prod + `, "components": ["prod-*"]}`)}, want: "not-deployed: app belongs to no environment.*\n.*has no roots.*\nunmatched: .*"},
		"disabled": {
			files: files{"app/main.tf": "{", "app.component.json": component(`"enabled": false,`, `{"kind": "terraform-apply", "root": "app"}`)},
			want:  "info not-deployed: app is disabled.*\n.*has no roots.*",
		},
		"unknown step":     {files: files{config: "{}", "app/main.tf": "", "app.component.json": component("", `{"kind": "pulumi-up"}`)}, want: "cannot-plan: .*pulumi-up.*known kinds.*"},
		"missing template": {files: files{config: "{}", "app/main.tf": "", "app.component.json": component("", `{"kind": "cfn-deploy", "stack": "app", "template": "gone.yaml"}`)}, want: "cannot-plan: line 1: .*gone.yaml.*"},
		"undeclared":       {files: files{"db/main.tf": backend, "db/more.tf": ""}, want: "undeclared: db has a backend.*"},
		"two undeclared, in YAML": {
			files: files{"chant.config.yml": "terraform: {roots: {}}", "app.v2/main.tf": backend}, script: "rm " + config,
			want: "undeclared: app has .*block below to chant.config.yml\nundeclared: app.v2 has .*add to chant.config.yml: .*\n.*has no roots.*",
		},
		"excluded":         {files: files{"db/main.tf": backend, config: `{"terraform": {"exclude": ["db"], "rules": [{"match": "{app}"}]}}`}},
		"ignored by git":   {files: files{"old/main.tf": backend, ".gitignore": "old"}, script: "git init -q"},
		"downloaded":       {files: files{"app/.terraform/modules/m/main.tf": backend}},
		"used as a module": {files: files{"app/main.tf": calls, "m/main.tf": backend}},
		"unlisted project": {files: files{"team/" + config: "{}", "team/db/main.tf": backend}, want: "undeclared: team has a chant.config file.*"},
		"in a member": {files: files{
			workspace:        `{"members": [{"name": "team", "dir": "team", "kind": "chant"}], ` + envs(prod + "}")[1:],
			"team/" + config: roots(`"db": {"dir": "db"}`), "team/db/main.tf": backend, "team/dns/main.tf": backend,
		}, want: `undeclared: team/dns has a backend.*add to team/chant.config.json: .*"dir":"dns".*`},
		"local state":       {files: files{"app/main.tf": "locals {}"}, want: "local-state: root app: .*remote backend"},
		"backend from hook": {files: files{"app/main.tf": "locals {}", config: roots(`"app": {"dir": "app", "hooks": {"beforeInit": ["make"]}}`)}},
		"partial backend":   {files: files{"app/main.tf": strings.Replace(backend, "key", "region", 1)}, want: "cannot-plan: .*has no key.*"},
		"completed backend": {files: files{
			"app/main.tf": strings.Replace(backend, "key", "region", 1), "app/a.tfbackend": `key = "k"`, config: roots(`"app": {"dir": "app", "backendFiles": ["a.tfbackend"]}`),
		}},
		"no files":       {script: "rm app/main.tf", want: "cannot-plan: .*no Terraform files.*"},
		"syntax":         {files: files{"app/main.tf": backend + "resource {"}, want: "cannot-plan: root app: app/main.tf:7: .*"},
		"module syntax":  {files: files{"app/main.tf": calls, "m/main.tf": "resource {"}, want: "cannot-plan: root app: m/main.tf:1: .*"},
		"missing module": {files: files{"app/main.tf": calls}, want: "cannot-plan: .*module m does not exist.*"},
		"over a limit":   {files: files{"app/deep.tf": "locals { a = " + strings.Repeat("[", 5000) + strings.Repeat("]", 5000) + " }"}, want: "cannot-plan: .*deep.tf.*nest.*"},
		"outside link":   {script: "ln -s ../../absent.tf app/link.tf", want: "cannot-plan: .*link.tf is a link.*"},
		"filtered out":   {files: files{workspace: bot(`"plan": {"paths": ["infra/**"]}, "envs": [` + prod + `}]`)}, want: `cannot-plan: x-bot.plan.paths .*\["infra/\*\*","app/\*\*"\]}}}\nunmatched: .*`},
		"filtered in":    {files: files{workspace: bot(`"plan": {"paths": ["**/*.tf"]}, "envs": [` + prod + `}]`)}},
	} {
		t.Run(name, e.run)
	}
}

func TestEnvironments(t *testing.T) {
	t.Parallel()
	applying := map[string]bool{"prod": true}
	for name, e := range map[string]edit{
		"none": {files: files{workspace: bot("")}, want: "never-applies: no environment is declared.*"},
		"two that record, without ci.green": {
			files:  files{"chant.workspace.jsonc": `{"name": "w", "schema": 1, "x-bot": {"defaults": {"branch": "main"}, "envs": [{"name": "dev", "components": ["app"]}, {"name": "prod", "components": ["app"]}]}}`},
			script: "rm " + workspace, want: "never-applies: environment dev .*block below.*\nnever-applies: environment prod .*add to chant.workspace.jsonc: .*",
		},
		"none, with a pipeline": {files: files{workspace: bot("")}, pipelines: map[string]bool{"live": true}},
		"applied by a pipeline": {files: files{workspace: envs(`{"name": "prod"}`)}, pipelines: applying},
		"after one that records": {
			files: files{workspace: envs(`{"name": "dev", "gate": "dev", "components": ["app"]}, ` + prod + `, "after": "dev", "components": ["app"]}`)},
			want:  "never-applies: environment dev only records.*\nnever-applies: environment prod waits for dev.*",
		},
		"one root in two":    {files: files{workspace: envs(`{"name": "dev", "gate": "dev", "applyOnMerge": true}, ` + prod + "}")}, want: "cannot-plan: environments dev and prod would both.*"},
		"no pipeline":        {files: files{workspace: envs(prod + `, "execution": "ci"}`)}, want: "never-applies: .*run chant build.*--env prod"},
		"reviews in CI":      {files: files{workspace: envs(prod + `, "execution": "ci", "approveOnReview": true}`)}, pipelines: applying, want: "info approval: .*approveOnReview.*"},
		"no such branch":     {script: clone + "master", want: "never-applies: .*branch main.*"},
		"another forge":      {files: files{workspace: envs(prod + `, "approvers": ["gitlab:alice"]}`)}, script: clone + "main", want: "approval: .*gitlab:alice cannot approve.*"},
		"two forges":         {files: files{workspace: envs(prod + `, "approvers": ["gitlab:alice", "github:alice"]}`)}, script: clone + "main"},
		"a bot as owner":     {files: files{workspace: bot(`"owners": [{"name": "db", "approvers": ["github:ci[bot]"]}], "envs": [` + prod + `}]`)}, want: "approval: rule db .*"},
		"nothing tags":       {files: files{workspace: bot(`"tick": false, "envs": [` + prod + `}]`)}, want: "never-green: x-bot.tick.*"},
		"renamed job":        {files: files{workflow: "on: push" + strings.Replace(jobs, "lint", "test", 1)}, want: `never-green: .*"lint", but no CI file.*`},
		"job not on pushes":  {files: files{workflow: "on: pull_request" + jobs}, want: "never-green: .*does not start it.*"},
		"another CI service": {files: files{workflow: "on: pull_request" + jobs, "Jenkinsfile": ""}},
	} {
		t.Run(name, e.run)
	}
}
