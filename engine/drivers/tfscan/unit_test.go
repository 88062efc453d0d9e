package tfscan

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

const unitFileName = "envs/dev/terragrunt.hcl"

func TestInputsOfAUnit(t *testing.T) {
	f := files{
		"root.hcl": `locals { env = read_terragrunt_config(find_in_parent_folders("env.hcl")) }
remote_state {
  backend = "s3"
  config  = { bucket = local.env.locals.bucket, key = "${path_relative_to_include()}/state" }
}
terraform {
  before_hook "h" { execute = ["${get_parent_terragrunt_dir()}/scripts/check.sh"] }
  extra_arguments "v" { optional_var_files = ["${get_terragrunt_dir()}/../common.tfvars"] }
}`,
		"env.hcl":       `locals { bucket = "b" }`,
		"common/db.hcl": `locals { base = "${get_repo_root()}/modules" }`,
		unitFileName: `include "root" { path = find_in_parent_folders("root.hcl") }
include "db" {
  path   = "${dirname(find_in_parent_folders("root.hcl"))}/common/db.hcl"
  expose = true
}
terraform { source = "${include.db.locals.base}//db" }
dependency "net" { config_path = "../net" }
inputs = merge(yamldecode(file("../users.yaml")), { id = dependency.net.outputs.id, name = replace(get_terragrunt_dir(), get_repo_root(), "") })`,
		"modules/db/main.tf":   "module \"m\" { source = \"../disk\" }\noutput \"url\" { value = 1 }",
		"modules/disk/main.tf": uses("1"), "modules/other/main.tf": "", "scripts/check.sh": "", "envs/net/terragrunt.hcl": "",
	}
	root := f.scan(t, Request{})
	in := strings.Fields("common/db.hcl env.hcl envs/env.hcl envs/common.tfvars envs/users.yaml envs/dev/x.tf modules/db/x.tf modules/disk/main.tf root.hcl scripts/check.sh")
	if got := root.Inputs.Among(append(strings.Fields("modules/other/main.tf envs/net/terragrunt.hcl common/web.hcl x"), in...)); !slices.Equal(got, in) {
		t.Errorf("inputs %q, want %q", got, in)
	}
	if root.State != (Location{"s3", "b", "envs/dev/state"}) || !slices.Equal(root.Outputs, []string{"url"}) || root.Unit.Problem != "" || root.Unit.Empty || root.Unit.Plain {
		t.Errorf("got %+v, %+v", root, root.Unit)
	}
}

func TestDependenciesOfAUnit(t *testing.T) {
	block := func(more string) string {
		return "dependency \"net\" {\nconfig_path = \"../net\"\nmock_outputs = { id = \"m\", tags = { a = 1 } }\n" + more + "\n}\n"
	}
	const usesID, usesAll = "inputs = { id = dependency.net.outputs.id }", "inputs = merge(dependency.net.outputs, {})"
	for text, want := range map[string]string{
		block("") + usesID:  "envs/net [id] all=false mocks=true merged=[]",
		block("") + usesAll: "envs/net [] all=true mocks=true merged=[]",
		block(`mock_outputs_allowed_terraform_commands = ["validate"]`) + usesID:                    "envs/net [id] all=false mocks=false merged=[]",
		block(`mock_outputs_merge_strategy_with_state = "shallow"`) + usesID:                        "merged=[id]",
		block(`mock_outputs_merge_with_state = true`) + usesAll:                                     "merged=[id tags]",
		block(`mock_outputs_merge_strategy_with_state = "deep_map_only"`) + usesAll:                 "merged=[id tags tags.a]",
		block("") + `generate "g" { contents = "locals { a = \"${dependency.net.outputs.id}\" }" }`: "envs/net [id]",
		block("skip_outputs = true"):                                                                    "order",
		`dependencies { paths = ["../net"] }`:                                                           "order",
		`include { path = "../deps.hcl" }` + "\n" + usesID:                                              "envs/net [id]",
		`inputs = { id = read_terragrunt_config("../deps.hcl").dependency.net.outputs.id }`:             "net [id]",
		`inputs = { id = read_terragrunt_config("../${get_env("A")}s.hcl").dependency.net.outputs.id }`: "net [id]",
		block("enabled = false") + `inputs = { id = false ? dependency.net.outputs.id : "" }`:           "none",
		block("skip_outputs = true") + usesID:                                                           "could never be applied",
		block("enabled = false") + usesID:                                                               "could never be applied",
		`dependency "a" { config_path = run_cmd("x") }`:                                                 "cannot tell which unit dependency.a",
		`dependency "a" { config_path = "../${get_env("A", "net")}" }`:                                  "cannot tell which unit dependency.a",
		`include "a" { path = get_env("A") }`:                                                           "cannot tell which file an include",
		`terraform { source = "../../../elsewhere" }`:                                                   "outside the repository",
		"\ninputs = {": "terragrunt.hcl:2",
	} {
		unit := files{unitFileName: text, "envs/deps.hcl": block("")}.scan(t, Request{}).Unit
		got := unit.Problem
		switch {
		case got != "":
		case len(unit.Dependencies) == 0:
			got = "none"
		case unit.Dependencies[0].OrderOnly:
			got = "order"
		default:
			d := unit.Dependencies[0]
			got = fmt.Sprintf("%s %v all=%t mocks=%t merged=%v", d.Dir, d.Outputs, d.All, d.PlansOnMocks, d.Merged)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s\ngot %q, want %q", text, got, want)
		}
	}
}

func TestStateOfAUnitWithAGeneratedBackend(t *testing.T) {
	root := files{"a/terragrunt.hcl": `terraform { source = "git::https://example.test/m.git//db?ref=v1" }
terraform_binary = "tofu"
generate "backend" {
  contents = <<EOT
terraform {
  backend "s3" {
    bucket = "state-${get_aws_account_id()}"
    key    = "${get_path_from_repo_root()}.tfstate"
  }
}
EOT
}`}.scan(t, Request{Root: project.Root{Dir: "a"}})
	if root.State != (Location{"s3", "state-" + wild, "a.tfstate"}) || !root.Unit.Remote || !root.Unit.Plain || root.Unit.Binary != "tofu" || root.Inputs.Touched([]string{"b/x"}) {
		t.Errorf("got %+v, %+v", root, root.Unit)
	}
}

func TestExcludeThatOnlyRunAllObeys(t *testing.T) {
	for block, want := range map[string]bool{
		"if = true\nactions = [\"all\"]":                true,
		"if = feature.off.value\nactions = [\"apply\"]": true,
		"if = true\nactions = [\"all\"]\nno_run = true": false,
		"if = true\nactions = [\"destroy\"]":            false,
		"if = \"dev\" == \"prod\"\nactions = [\"all\"]": false,
	} {
		if got := (files{unitFileName: "exclude {\n" + block + "\n}"}).scan(t, Request{}).Unit.OnlyAlone; got != want {
			t.Errorf("%q: got %t", block, got)
		}
	}
}

func TestWhereDependenciesCanReachAUnit(t *testing.T) {
	const net = "dependency \"net\" { config_path = \"../net\" }\n"
	for text, want := range map[string]string{
		`inputs = { size = 1, tags = { a = "b" }, pw = dependency.net.outputs.pw }`:                          "[pw] true",
		`inputs = { a = { b = [upper(dependency.net.outputs.pw)] }, c = dependency.net.outputs }`:            "[a c] true",
		`inputs = { a = try(dependency.net.outputs.pw, "x"), b = dependency.net.outputs.on ? 1 : 2 }`:        "[a b] true",
		`inputs = { a = lookup(dependency.net.outputs, "pw", "x"), b = { (dependency.net.outputs.k) = 1 } }`: "[a b] true",
		`generate "g" { contents = "locals { a = 1 }" }`:                                                     "[] true",
		`generate "g" { contents = "locals { a = \"${dependency.net.outputs.pw}\" }" }`:                      "[] false",
		`inputs = merge(dependency.net.outputs, { size = 1 })`:                                               "[] false",
		`inputs = dependency.net.outputs`:                                                                    "[] false",
		"terraform {\n extra_arguments \"v\" { arguments = [dependency.net.outputs.pw] }\n}":                 "[] false",
	} {
		unit := files{unitFileName: net + text}.scan(t, Request{}).Unit
		if got := fmt.Sprint(unit.OpenInputs, unit.OnlyInputs); got != want {
			t.Errorf("%s\ngot %s, want %s", text, got, want)
		}
	}
}
