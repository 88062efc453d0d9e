package scaffold

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/engine/project"
)

// importText imports an atlantis.yaml in memory. The declared roots are those of app.
func importText(t *testing.T, text string, declared ...project.Root) *Result {
	t.Helper()
	files := fstest.MapFS{
		"atlantis.yaml": {Data: []byte(text)}, "app/main.tf": {Data: []byte("terraform {\nbackend \"s3\" {}\n}")}, "app/a.hcl": {Data: []byte(`key = "a"`)},
		"app/gen.sh": {Data: []byte("./nested")}, "app/init.sh": {Data: []byte("terraform init")},
		"app/a.tfvars": {}, "app/b.tfvars": {}, "app/env/blue.tfvars": {}, "unit/terragrunt.hcl": {}, "unit/main.tf": {Data: []byte(plainCode)},
	}
	s := newScanner(Options{}, files)
	s.result.Branch = "main"
	s.existing.byDir["app"] = declared
	s.checkout.survey.Files = slices.Sorted(maps.Keys(files))
	for _, step := range []func() error{s.layout.scanDirs, s.findRoots} {
		if err := step(); err != nil {
			t.Fatal(err)
		}
	}
	s.matchDeclared()
	return s.result.Result
}

// summary has a line for each root and each warning that names something.
func summary(r *Result) string {
	var lines []string
	for _, root := range r.Roots {
		words := slices.Concat([]string{root.Dir, root.Name, root.Workspace, root.Binary}, root.VarFiles, root.BackendFiles)
		for _, key := range slices.Sorted(maps.Keys(root.BackendConfig)) {
			words = append(words, key+"="+root.BackendConfig[key])
		}
		lines = append(lines, strings.Join(strings.Fields(strings.Join(words, " ")), " "))
	}
	for _, w := range r.Warnings {
		if len(w.About) > 0 {
			lines = append(lines, w.Code+": "+strings.Join(w.About, ", "))
		}
	}
	return strings.Join(lines, "; ")
}

func TestAtlantisSteps(t *testing.T) {
	t.Parallel()
	const builtIn, unselected, assumed = "app blue env/blue.tfvars", "; workspace: p (default)", "; assumed-workspace: p (blue)"
	for _, tt := range []struct{ steps, want string }{
		{`null`, builtIn},
		{`[init, plan, run: ./notify]`, builtIn},
		{`[init, run: terraform plan -out $PLANFILE]`, "app" + unselected},
		{`[run: "# terraform workspace select x\necho terraform workspace select x; tofu plan"]`, "app tofu" + unselected},
		{`[run: terraform plan, run: terraform workspace select blue]`, "app" + unselected},
		{`[run: "terraform${V} workspace select -or-create $WORKSPACE 2>&1", run: terraform plan]`, "app blue"},
		{`[run: terraform workspace select red || terraform workspace new red, run: terraform plan]`, "app red; workspace: p (red)"},
		{`[run: terraform workspace select red, plan]`, builtIn},
		{`[env: {name: TF_WORKSPACE, command: echo "$WORKSPACE"}, run: terragrunt run -- plan]`, "app blue"},
		{`[run: TF_WORKSPACE=blue terraform plan]`, "app blue"},
		{`[run: export TF_WORKSPACE=blue; terraform plan]`, "app blue"},
		{`[run: export TF_WORKSPACE=blue, run: TF_WORKSPACE=blue terraform init && terraform plan]`, "app" + unselected},
		{`[env: {name: TF_WORKSPACE, command: ./pick}, run: terraform plan]`, "app blue" + assumed},
		{`[run: ./plan.sh -var-file a.tfvars]`, "app blue a.tfvars" + assumed},
		{`[run: sh -c "terraform plan -var-file=a.tfvars"]`, "app blue a.tfvars" + assumed},
		{`[run: ./prepare, run: terraform plan]`, "app; hooks: p; assumed-workspace: p (default)"},
		{`[run: if true; then terraform workspace select blue; fi; terraform plan]`, "app blue" + assumed},
		{`[run: TF_WORKSPACE=blue; terraform plan]`, "app blue" + assumed},
		{`[plan]}, apply: {steps: [run: terraform apply -var-file=a.tfvars]`, builtIn + assumed},
		{`[run: tofu fmt, init: {extra_args: [-backend-config=secret_suffix=a]}, plan]`, builtIn + " secret_suffix=a"},
		{`[multienv: ./vars, plan]`, builtIn + assumed},
		{`[plan: {extra_args: [$ON_SERVER]}]`, builtIn + assumed},
		{`[env: {name: T, value: a}, init: {extra_args: [-backend-config=key=x, -backend-config=$T.hcl]}, env: {name: T, value: b}, plan: {extra_args: [-var-file, "$DIR/${T}.tfvars"]}]`, "app blue b.tfvars env/blue.tfvars a.hcl"},
		{`[env: {name: TF_CLI_ARGS_plan, value: -var-file=b.tfvars -var-file=a.tfvars}, run: terraform plan -var-file=b.tfvars]`, "app a.tfvars b.tfvars" + unselected},
		{`[run: terraform init -backend-config="key=$PROJECT_NAME", plan]`, builtIn + " key=p"},
		{`[init: {extra_args: [-backend-config=key=$PROJECT_NAME]}, plan]`, builtIn + "; workflow-values: p (-backend-config key)"},
		{`[plan: {extra_args: [-var-file=$T.tfvars]}, env: {name: T, value: a}]`, builtIn + "; workflow-values: p (-var-file $T.tfvars)"},
		{`[env: {name: TF_VAR_x, value: hunter2}, run: AWS_PROFILE="a hunter2" terraform plan -var 'y=a -hunter']`, "app" + unselected + "; workflow-values: p (-var, AWS_PROFILE, TF_VAR_x)"},
		{`[env: {name: TOKEN, value: hunter2}, init: {extra_args: [-backend-config=key=$TOKEN, "-backend-config=address=https://u:hunter2@h"]}, plan]`, builtIn + "; workflow-values: p (-backend-config address, -backend-config key)"},
		{`[run: "cat <<E >key\nhunter2=\nE", plan]`, builtIn + assumed},
	} {
		r := importText(t, "projects: [{name: p, dir: app, workspace: blue, workflow: w}]\nworkflows: {w: {plan: {steps: "+tt.steps+"}}}")
		if got := summary(r); got != tt.want || strings.Contains(describe(r), "hunter") {
			t.Errorf("%s\ngot  %s\nwant %s\n%s", tt.steps, got, tt.want, describe(r))
		}
	}
}

func TestAtlantisProjectsAreDeclaredOrNamed(t *testing.T) {
	t.Parallel()
	const flows = `
workflows:
  run: {plan: {steps: [run: terraform plan]}}
  a: {plan: {steps: [env: {name: T, value: a}, &init {init: {extra_args: [-backend-config=key=$T]}}, plan]}}
  b: {plan: {steps: [env: {name: T, value: b}, *init, plan]}}`
	old := []project.Root{{Name: "old", Workspace: "x", BackendConfig: map[string]string{"key": "b"}}}
	for _, tt := range []struct {
		projects, want string
		declared       []project.Root
	}{
		{`[{dir: app, workflow: a}, {dir: app, workflow: b}]`, "app key=a; app key=b", nil},
		{`[{dir: app, workspace: x}, {dir: unit, workspace: x, workflow: server}]`, "app x; unit; assumed-workspace: app (x), unit (default)", nil},
		{`[{dir: app, workspace: _x, workflow: run}, {dir: app, workspace: y, workflow: run}]`, "app; workspace: app (default); project-left-out: project app (workspace y)", nil},
		{`[{name: p, dir: app, workspace: _x}, {dir: gone}, {name: q}]`, "project-left-out: project p, project gone, the project on line 1", nil},
		{`[{dir: unit, dir: app}]`, "app; project-left-out: atlantis.yaml", nil},
		{`[{dir: app, workspace: x, workflow: a}, {dir: app, workspace: x, workflow: b}]`, "app x key=a; app old x key=b", old},
		{`[{name: new, dir: app}]`, "project-left-out: project new", old},
		{`[{name: old, dir: app}]`, "app old; project-differs: old (project old)", old},
	} {
		if got := summary(importText(t, "projects: "+tt.projects+flows, tt.declared...)); got != tt.want {
			t.Errorf("%s\ngot  %s\nwant %s", tt.projects, got, tt.want)
		}
	}
}
