package tfscan

import (
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/project"
)

// files maps names to contents. "-> target" is a symbolic link.
type files map[string]string

func (f files) fs() fstest.MapFS {
	fsys := fstest.MapFS{}
	for name, content := range f {
		fsys[name] = &fstest.MapFile{Data: []byte(content)}
		if target, link := strings.CutPrefix(content, "-> "); link {
			fsys[name] = &fstest.MapFile{Data: []byte(target), Mode: fs.ModeSymlink}
		}
	}
	return fsys
}

func (f files) scan(t *testing.T, req Request) *Root {
	t.Helper()
	if req.Root.Dir == "" {
		req.Root.Dir = "envs/dev"
	}
	root, err := NewTree(f.fs()).Scan(req)
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func (f files) hashes(t *testing.T, req Request) map[string]string {
	t.Helper()
	hashes, err := f.scan(t, req).Inputs.Hashes()
	if err != nil {
		t.Fatal(err)
	}
	return hashes
}

const mainFile = "envs/dev/main.tf"

func uses(expr string) string { return "resource \"a\" \"b\" {\n  x = " + expr + "\n}\n" }

var inputCases = map[string]struct {
	files   files
	req     Request
	in, out string // paths, separated by spaces
}{
	"the directory without documentation": {
		files: files{mainFile: uses(`split(".", a.b.c)`), "envs/dev/README.md": "See ../prod/main.tf"},
		in:    "envs/dev/x.tf envs/dev/files/a.txt envs/dev/.terraform.lock.hcl .terraform-version .gitattributes",
		out:   "envs/dev/README.md envs/dev/docs/a.md envs/dev/dev.component.json envs/prod/main.tf envs/dev2/x",
	},
	"a root at the top": {req: Request{Root: project.Root{Dir: "."}}, in: "main.tf a/b", out: "chant.config.json LICENSE"},
	"modules in both syntaxes": {
		files: files{mainFile: `module "a" { source = "../../modules//a" }`, "modules/a/x.tf.json": `{"module":{"b":{"source":"..\/b"}}}`, "modules/a/examples/x.tf": `module "x" { source = "../../c" }`},
		in:    "modules/a/y.tf modules/b/x.tf", out: "modules/c/x.tf modules/a/README.md",
	},
	"comments and descriptions": {
		files: files{mainFile: "# ../../a/x\n/* source = \"../../b\" */\nvariable \"v\" { description = \"see ../../c/x\" }", "envs/dev/run.sh": "# like ../../d/x\n"},
		out:   "a/x b/x c/x d/x",
	},
	"file functions": {
		files: files{mainFile: uses(`[file("${path.module}/../../cfg/my ü.yaml"), templatefile("../t.tpl", {}), filemd5("NOTES.md"), file("${path.cwd}/../abs")]`), "envs/t.tpl": `${file("../../inc/a")}`},
		in:    "envs/t.tpl inc/a envs/dev/NOTES.md envs/abs", out: "cfg/other envs/dev/README.md envs/prod/x",
	},
	"a base directory in a local": {
		files: files{mainFile: `locals { top = dirname(dirname(abspath(path.module))) }` + "\n" + uses(`[file(format("%s/cfg/%s", local.top, "a")), join("/", [local.top, "cfg", "b"])]`)},
		in:    "cfg/a cfg/b", out: "cfg/c envs/prod/x",
	},
	"a partly known path": {files: files{mainFile: uses(`file("../../cfg/app-${data.a.b.c}.yaml")`)}, in: "cfg/app-x.yaml", out: "other/x cfg/README.md"},
	"a default that the environment may replace": {
		files: files{mainFile: `variable "e" { default = "dev" }` + "\n" + uses(`file("../../cfg/${var.e}.yaml")`)}, in: "cfg/dev.yaml cfg/prod.yaml",
	},
	"variables from files and from the step": {
		files: files{mainFile: uses(`[file("../../cfg/${var.e}.yaml"), file(var.p)]`), "envs/dev/terraform.tfvars": `e = "x"`, "envs/all.tfvars": "\ufeffe = \"dev\"\r\n"},
		req:   Request{Root: project.Root{VarFiles: []string{"../all.tfvars"}}, Vars: map[string]digest.Value{"p": digest.StringOf("../p.json")}},
		in:    "cfg/dev.yaml envs/all.tfvars envs/p.json", out: "cfg/x.yaml",
	},
	"fileset": {
		files: files{mainFile: "resource \"a\" \"b\" {\n for_each = fileset(\"../..\", \"site/**\")\n source = \"../../${each.value}\"\n}"},
		in:    "site/a/index.md", out: "other/x",
	},
	"an archive through a module argument": {
		files: files{
			mainFile: "module \"f\" {\n source = \"../../m\"\n name = \"api\"\n}",
			"m/x.tf": "data \"archive_file\" \"z\" {\n source_dir = \"${path.module}/../src/${var.name}\"\n output_path = \"../out.zip\"\n}",
		},
		in: "src/api/main.py src/api/README.md", out: "src/web/main.py envs/prod/x",
	},
	"an argument of a downloaded module": {files: files{mainFile: "module \"f\" {\n source = \"a/b/c\"\n paths = [{path = \"../../src\"}]\n}"}, in: "src/a"},
	"a function that is not modelled":    {files: files{mainFile: uses(`file(replace("../../cfg/NAME.json", "NAME", "a"))`)}, in: "cfg/a.json"},
	"hooks": {
		files: files{"bin/run.sh": ". ../../lib/a.sh"},
		req:   Request{Root: project.Root{Hooks: project.Hooks{BeforeInit: []string{`sh "$DIR/../../bin/run.sh" ../../cfg/$WORKSPACE.enc`, "$(git rev-parse --show-toplevel)/tools/gen"}}}},
		in:    "bin/run.sh lib/a.sh cfg/dev.enc tools/gen envs/dev/README.md", out: "bin/unused.sh envs/prod/x",
	},
	"a hook in the parent directory": {req: Request{Root: project.Root{Hooks: project.Hooks{BeforeInit: []string{"make -C .. gen"}}}}, in: "envs/Makefile", out: "other/x"},
	"scripts": {
		files: files{
			mainFile:     "resource \"a\" \"b\" {\n provisioner \"local-exec\" { command = \"sh ${path.module}/../../bin/run.sh --now\" }\n}",
			"bin/run.sh": ". $DIR/../lib/on-$ENV.sh; sh $(dirname $0)/helper.sh",
		},
		in: "bin/run.sh bin/helper.sh lib/on-dev.sh envs/dev/README.md", out: "bin/unused.sh",
	},
	"links": {
		files: files{
			"envs/dev/common.tf": "-> ../../current/common.tf", "current": "-> shared/v2", "shared/v2/common.tf": `module "m" { source = "./mod" }`,
			"envs/dev/mod": "-> ../../modules/a", "modules/a/x.tf": `module "b" { source = "../b" }`,
		},
		in: "shared/v2/common.tf modules/a/y.tf modules/b/x.tf", out: "shared/v2/other.tf",
	},
	"watch":            {req: Request{Root: project.Root{Watch: []string{"policy/**/*.rego", "VERSION", "charts/*"}}}, in: "policy/a/b.rego VERSION charts/a/b", out: "policy/a.txt"},
	"a syntax error":   {files: files{mainFile: `module "m" { source = "../../m"`, "m/x.tf": ""}, in: "m/x.tf", out: "n/x.tf"},
	"a recursive call": {files: files{mainFile: "module \"m\" { source = \"./\" }\nlocals { a = local.a }"}, out: "x"},
}

// Selection and the hash must agree, for a file that is written and for one that is removed.
func TestInputs(t *testing.T) {
	t.Parallel()
	for name, tt := range inputCases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for file := range strings.FieldsSeq(tt.in + " " + tt.out) {
				want := slices.Contains(strings.Fields(tt.in), file)
				edited := files{}
				maps.Copy(edited, tt.files)
				edited[file] += "\n"
				if got := edited.scan(t, tt.req).Inputs.Touched([]string{file}); got != want {
					t.Errorf("writing %s selects the root: %t, want %t", file, got, want)
				}
				if got := !maps.Equal(tt.files.hashes(t, tt.req), edited.hashes(t, tt.req)); got != want {
					t.Errorf("writing %s changes the hash: %t, want %t", file, got, want)
				}
				delete(edited, file)
				if want && !edited.scan(t, tt.req).Inputs.Touched([]string{file}) {
					t.Errorf("removing %s does not select the root", file)
				}
			}
		})
	}
}

func TestSubmoduleCommitIsAnInput(t *testing.T) {
	t.Parallel()
	in := files{mainFile: `module "m" { source = "../../vendor/mods/vpc" }`}.scan(t, Request{}).Inputs
	if !in.Touched([]string{"vendor/mods"}) || in.Touched([]string{"vendor/other"}) {
		t.Error("want only the submodule that contains the module to select the root")
	}
}

func TestOutsideLinksCountOnlyWhenUsed(t *testing.T) {
	t.Parallel()
	in := files{
		mainFile: uses(`file("key")`), "envs/dev/key": "-> /etc/key", "envs/dev/x.tf": "-> ../../../x.tf",
		"envs/dev/image/localtime": "-> /usr/share/zoneinfo/UTC", "envs/dev/loop": "-> loop",
	}.scan(t, Request{}).Inputs
	if got, want := in.OutsideLinks(), []string{"envs/dev/key", "envs/dev/x.tf"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTooMuchWorkMakesEverythingAnInput(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	b.WriteString("locals {\n a0 = \"x\"\n")
	for i := range 60 {
		fmt.Fprintf(&b, " a%d = \"${local.a%d}${local.a%[2]d}\"\n", i+1, i)
	}
	if !(files{mainFile: b.String() + "}"}).scan(t, Request{}).Inputs.Touched([]string{"anything"}) {
		t.Error("a scan that gave up left out a file")
	}
}
