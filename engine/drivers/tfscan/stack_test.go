package tfscan

import (
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

func TestAUnitOfANestedStack(t *testing.T) {
	block := func(kind, name, source, values string) string {
		return kind + ` "` + name + "\" {\nsource = \"" + source + "\"\npath = \"" + name + "\"\nvalues = " + values + "\n}\n"
	}
	f := files{
		"live/" + StackFile:        block("stack", "eu", "../catalog/all", `{ key = "k" }`) + block("unit", "far", "git::https://example.com/c", "{}") + block("stack", "loop", "${get_repo_root()}/loop", "{}"),
		"loop/" + StackFile:        block("stack", "loop", "${get_repo_root()}/loop", "{}"),
		"catalog/all/" + StackFile: block("unit", "app", "${get_repo_root()}/catalog/app", `{ key = values.key, db = "../db" }`),
		"catalog/all/region.hcl":   `dependency "db" { config_path = values.db }`,
		"catalog/app/terragrunt.hcl": `include { path = find_in_parent_folders("region.hcl") }
remote_state {
  backend = "s3"
  config  = { bucket = "b", key = values.key }
}`,
	}
	const dir = "live/.terragrunt-stack/eu/.terragrunt-stack/"
	root := f.scan(t, Request{Root: project.Root{Dir: dir + "app"}})
	if u := root.Unit; root.State != (Location{"s3", "b", "k"}) || u.Stack.Dir != "live" || u.Problem != "" || len(u.Dependencies) != 1 || u.Dependencies[0].Dir != dir+"db" {
		t.Errorf("got %v, %+v", root.State, u)
	}
	in := []string{"live/" + StackFile, "catalog/all/" + StackFile, "catalog/all/region.hcl", "catalog/app/new.tf"}
	if got := root.Inputs.Among(append([]string{"catalog/db/terragrunt.hcl"}, in...)); !slices.Equal(got, in) {
		t.Errorf("inputs %q, want %q", got, in)
	}
	if problem := f.scan(t, Request{Root: project.Root{Dir: "live/.terragrunt-stack/far"}}).Unit.Problem; !strings.Contains(problem, "not a template in this repository") {
		t.Errorf("a remote template: %q", problem)
	}
}

func TestQuestionsAboutTheClone(t *testing.T) {
	for value, want := range map[string]commandUse{
		`run_cmd("tofu", "workspace", "select", "a")`:              {selects: true},
		`"${get_repo_root()}/modules"`:                             {},
		`basename(get_terragrunt_dir())`:                           {},
		`"git::https://example.com/remote-config.git?ref=branch"`:  {},
		`basename(get_repo_root())`:                                {name: true},
		`basename(abspath("${get_terragrunt_dir()}/../.."))`:       {name: true},
		`run_cmd("git", "-C", ".", "remote", "get-url", "origin")`: {asks: true},
		`basename(run_cmd("git", "rev-parse", "--show-toplevel"))`: {asks: true, name: true},
	} {
		root := files{unitFileName: "locals { v = " + value + " }"}.scan(t, Request{})
		if got := (commandUse{root.UsesGit, root.UsesName, root.SelectsWorkspace}); got != want {
			t.Errorf("%s: got %+v", value, got)
		}
	}
}
