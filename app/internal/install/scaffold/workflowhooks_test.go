package scaffold

import (
	"slices"
	"strings"
	"testing"
)

func TestAtlantisRunStepsAreHooksOrListed(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ steps, imported, listed string }{
		{`[run: ./a, run: {command: ./b $WORKSPACE}, init, plan]`, "./a + ./b $WORKSPACE", ""},
		{`[init, run: sops -d s.enc >s.tfvars, plan: {extra_args: [-var-file=s.tfvars]}]`, "sops -d s.enc >s.tfvars + s.tfvars", ""},
		{`[env: {name: T, value: it's}, run: gen $T $PROJECT_NAME, plan]`, `export PROJECT_NAME='My_app'; export T='it'\''s'; gen $T $PROJECT_NAME`, "env T"},
		{`[run: gen $WORKSPACE, run: terraform plan]`, "export WORKSPACE='blue'; gen $WORKSPACE", "run terraform"},
		{`[run: sh gen.sh, plan]`, "export PROJECT_NAME='My_app'; sh gen.sh", ""},
		{`[run: get --secret-id db --token $TOKEN, plan]`, "get --secret-id db --token $TOKEN", ""},
		{`[init, run: tflint, plan]`, "", "initialised"},
		{`[init, run: cp a .terraform/modules/a, plan]`, "", "initialised"},
		{`[run: ./init.sh, run: ./a, plan]`, "", "initialised"},
		{`[run: gen && terraform init, plan]`, "", "itself"},
		{`[plan, run: ./a]`, "", "only before init"},
		{`[plan]}, apply: {steps: [run: ./a, apply]`, "", "only before init"},
		{`[run: ./a]`, "", "the step that plans"},
		{`[run: echo start && rm -rf .terraform, plan]`, "", "changes nothing"},
		{`[run: gen $PULL_NUM, plan]`, "", "$PULL_NUM"},
		{`[env: {name: T, command: ./pick}, run: gen $T, plan]`, "", "reads $T"},
		{`[env: {name: TOKEN, value: hunter2}, run: gen $TOKEN, plan]`, "", "reads $TOKEN"},
		{`[run: TOKEN=hunter2 gen, run: gen --api-key hunter2, plan]`, "", "a secret"},
		{`[run: {command: gen, output: hide}, run: {command: gen, shell: bash}, plan]`, "", "own shell"},
		{`[run: /home/atlantis/gen, plan]`, "", "not in the repository"},
	} {
		r := importText(t, "projects: [{name: My_app, dir: app, workspace: blue, workflow: w}]\nworkflows: {w: {plan: {steps: "+tt.steps+"}}}")
		got := strings.Join(slices.DeleteFunc(slices.Concat(r.Roots[0].Hooks.BeforeInit, r.Roots[0].VarFiles), func(s string) bool { return s == "env/blue.tfvars" }), " + ")
		listed := slices.ContainsFunc(r.NotCarried, func(f Finding) bool { return strings.Contains(f.What+f.Why, tt.listed) })
		if got != tt.imported || listed != (tt.listed != "") {
			t.Errorf("%s\ngot  %s %q\nwant %s %q", tt.steps, got, r.NotCarried, tt.imported, tt.listed)
		}
	}
}
