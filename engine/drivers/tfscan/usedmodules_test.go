package tfscan

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/declare"
)

func TestRulesLeaveOutModules(t *testing.T) {
	t.Parallel()
	const backend, call = "terraform {\nbackend \"s3\" {}\n}\n", `module "m" { source = "../../s/m" }`
	for name, tt := range map[string]struct {
		files      files
		rule, want string
	}{
		"unused":                {want: "app m"},
		"called":                {files: files{"s/app/m.tf": call}, want: "app"},
		"called by a module":    {files: files{"s/app/m.tf": `module "a" { source = "../../modules/a" }`, "modules/a/m.tf": call}, want: "app"},
		"called by no root":     {files: files{"examples/a/m.tf": call}, want: "app m"},
		"linked":                {files: files{"s/app/m.tf": "-> ../m/main.tf"}, want: "app"},
		"the source of a unit":  {files: files{"s/app/terragrunt.hcl": `terraform { source = "..//m" }`}, want: "app"},
		"with a backend":        {files: files{"s/app/m.tf": call, "s/m/b.tf.json": `{"terraform": {"backend": {"s3": {}}}}`}, want: "app m"},
		"with a broken backend": {files: files{"s/app/m.tf": call, "s/m/b.tf": backend + "{"}, want: "app m"},
		"a hook may write one":  {files: files{"s/app/m.tf": call}, rule: "hooks: {beforeInit: [make]}", want: "app m"},
		"without the rule's files": {
			files: files{"s/app/m.tf": call, "s/app/e.json": `["eu"]`, "s/app/b.hcl": `key = "k"`},
			rule:  `dir: "s/{a}", backendFiles: [b.hcl], each: {e: {file: "s/{a}/e.json"}}`, want: "app-eu",
		},
	} {
		f := files{
			"chant.workspace.json": `{"name": "x", "schema": 1}`, "chant.config.yaml": `terraform: {rules: [{match: "s/{a}", ` + tt.rule + `}]}`,
			"s/app/main.tf": backend, "s/m/main.tf": uses("1"),
		}
		maps.Copy(f, tt.files)
		dir := t.TempDir()
		if err := os.CopyFS(dir, f.fs()); err != nil {
			t.Fatal(err)
		}
		w, err := Load(dir, declare.Options{})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got := strings.Join(slices.Sorted(maps.Keys(w.Projects[0].Roots)), " "); got != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}
