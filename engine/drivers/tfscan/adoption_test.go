package tfscan

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

func TestLargeTextsLeaveTheInputsAlone(t *testing.T) {
	t.Parallel()
	code := "variable \"region\" { default = \"north\" }\n"
	for i, lines := range []int{150, 150, 150, 10_000} {
		code += fmt.Sprintf("resource \"a\" \"b%d\" {\n  x = <<T\n%s${file(\"../board%[1]d\")}\nT\n}\n", i, strings.Repeat("${var.region} "+strings.Repeat("x", 140)+"\n", lines))
	}
	if in := (files{mainFile: code}).scan(t, Request{}).Inputs; in.Touched([]string{"other/main.tf"}) || !in.Touched([]string{"envs/board3"}) {
		t.Errorf("the inputs are %v", in.paths)
	}
}

func TestNeighboursAreNoInputs(t *testing.T) {
	t.Parallel()
	ruled := project.Root{Dir: "north/app", VarFiles: []string{"a.tfvars"}, Origin: project.Origin{Rule: "rule", Path: "apps/app.json"}}
	inWorkspace, withHook := ruled, project.Root{Dir: "north/app", EnvVars: map[string]string{"STAGE": "prod"}}
	inWorkspace.Workspace, withHook.Hooks.BeforeInit = "web-prod", []string{"cat ../$STAGE.txt"}
	const script = `cd "$HERE/../.."`
	for name, tt := range map[string]struct {
		root    project.Root
		files   files
		in, out string
	}{
		"a space in path.cwd":  {project.Root{Dir: "north/a b"}, files{"main.tf": uses(`split("north", path.cwd)[1]`)}, "north/a b/x", "north/web/x"},
		"a command after it":   {project.Root{Dir: "north/a b"}, files{"main.tf": uses(`upper("cd ${path.cwd} && ${path.cwd}/../run.sh")`), "../run.sh": "x"}, "north/run.sh", "north/web/x"},
		"an example's script":  {project.Root{Dir: "north/app"}, files{"main.tf": uses("1"), "examples/a/pack.sh": script}, "north/app/examples/a/pack.sh", "south/x"},
		"an example that runs": {project.Root{Dir: "north/app"}, files{"main.tf": `data "external" "a" {}`, "examples/a/pack.sh": script}, "south/x", ""},
		"another root's vars":  {ruled, files{"main.tf": uses("1")}, "north/app/a.tfvars north/app/b.auto.tfvars apps/app.json", "north/app/b.tfvars north/app/b.tfbackend"},
		"vars that are read":   {ruled, files{"main.tf": uses(`file("${path.module}/${var.x}.tfvars")`)}, "north/app/b.tfvars", ""},
		"the workspace's file": {inWorkspace, files{"main.tf": uses(`file("../${try(regex("^db", terraform.workspace), replace(terraform.workspace, "/-\\w+$/", ""))}.json")`)}, "north/web.json", "north/db.json"},
		"a hook's own file":    {withHook, files{"main.tf": uses("1")}, "north/prod.txt", "north/dev.txt"},
		"an explicit root":     {project.Root{Dir: "north/app"}, files{"main.tf": uses("1")}, "north/app/b.tfvars", ""},
	} {
		all := files{}
		for file, text := range tt.files {
			all[locate(tt.root.Dir, file)] = text
		}
		in := all.scan(t, Request{Root: tt.root}).Inputs
		for want, list := range map[bool]string{true: tt.in, false: tt.out} {
			for file := range strings.FieldsSeq(strings.ReplaceAll(list, "a b", "a\x01b")) {
				if file = strings.ReplaceAll(file, "\x01", " "); in.Touched([]string{file}) != want {
					t.Errorf("%s: %s is an input: %t", name, file, !want)
				}
			}
		}
	}
}

func TestADependencyThatTheEnvironmentEnables(t *testing.T) {
	t.Parallel()
	f := files{unitFileName: `dependency "net" {
  config_path  = "../net"
  enabled      = get_env("STAGE", "laptop") != "laptop" && !(get_env("OFFLINE", "false") == "true")
  mock_outputs = { id = "mock" }
}
inputs = { v = dependency.net.outputs.id }`}
	for name, tt := range map[string]struct {
		req                  Request
		conditional, refused bool
	}{
		"not known":        {Request{}, true, false},
		"on":               {Request{Environ: map[string]string{"STAGE": "prod"}}, false, false},
		"off by default":   {Request{Environ: map[string]string{}}, false, true},
		"off by the other": {Request{Environ: map[string]string{"STAGE": "prod", "OFFLINE": "true"}}, false, true},
		"set by the root":  {Request{Root: project.Root{EnvVars: map[string]string{"STAGE": "prod", "OFFLINE": "no"}}}, false, false},
	} {
		if unit := f.scan(t, tt.req).Unit; unit.Conditional != tt.conditional || (unit.Problem != "") != tt.refused {
			t.Errorf("%s: %+v", name, unit)
		}
	}
}

func TestASourceInTheRepositorysHistory(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]string{
		`git::../..//modules/a?ref=0123abc`:                           "0123abc",
		`git::${get_repo_root()}//modules/a?ref=0123abc`:              "0123abc",
		`git::../..//modules/a?ref=${trimspace(file("../deployed"))}`: "4567def",
		`git::../..//modules/a?ref=main`:                              "terraform.source is this repository",
		`git::https://example.test/a.git//b?ref=0123abc`:              "",
	} {
		unit := files{unitFileName: `terraform { source = "` + source + `" }`, "envs/deployed": "4567def\n"}.scan(t, Request{}).Unit
		if got := unit.Pinned + unit.Problem; !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q", source, got)
		}
	}
}

func TestAShownLocationHasNoPassword(t *testing.T) {
	t.Parallel()
	for _, settings := range []string{`"http" { address = "https://me:hunter2@host/state?key=hunter2" }`, `"pg" { conn_str = "postgres://me:hunter2@host/state?password=hunter2" }`} {
		shown := files{mainFile: "terraform {\nbackend " + settings + "\n}"}.scan(t, Request{}).State.Shown()
		if strings.Contains(shown, "hunter2") || !strings.Contains(shown, "host/state") {
			t.Errorf("%s is shown as %s", settings, shown)
		}
	}
}

func TestManyRootsAreScannedInOrder(t *testing.T) {
	t.Parallel()
	f, requests := files{}, make([]Request, manyRoots+1)
	for i := range requests {
		requests[i].Root.Dir = fmt.Sprint("r", i)
		f[fmt.Sprintf("r%d/main.tf", i)] = fmt.Sprintf("output \"o%d\" { value = 1 }", i)
	}
	roots, err := Known{Scans: NewCache("build", nil)}.Tree(f.fs()).ScanAll(requests)
	for i := range requests {
		if err != nil || fmt.Sprint(roots[i].Outputs) != fmt.Sprintf("[o%d]", i) {
			t.Fatalf("root %d: %v, %+v", i, err, roots[i])
		}
	}
}
