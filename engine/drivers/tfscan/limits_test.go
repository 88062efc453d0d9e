package tfscan

import (
	"reflect"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/project"
)

func TestOnlyRootsThatUseADeepFileAreOverTheLimit(t *testing.T) {
	t.Parallel()
	deep := "a = " + strings.Repeat("[", 200_000) + strings.Repeat("]", 200_000) + "\n"
	for _, file := range []string{"a/deep.tf", "m/deep.tf", "a/terraform.tfvars", "a/terragrunt.hcl"} {
		f, cache := files{"a/main.tf": `module "m" { source = "../m" }`, "m/main.tf": "", "b/main.tf": "", file: deep}, NewCache("build", nil)
		for range 2 {
			roots, err := Known{Scans: cache}.Tree(f.fs()).ScanAll([]Request{{Root: project.Root{Dir: "a"}}, {Root: project.Root{Dir: "b"}}})
			if err != nil || !strings.HasPrefix(roots[0].OverLimit, file+":1: ") || roots[1].OverLimit != "" {
				t.Fatalf("%s: %q and %q, %v", file, roots[0].OverLimit, roots[1].OverLimit, err)
			}
		}
	}
}

// FuzzScan puts two texts in every kind of file that a scan parses.
func FuzzScan(f *testing.F) {
	for _, seed := range [][2]string{
		{`module "m" { source = "../m" }` + "\n" + `output "o" { value = module.m.o[*].a }`, `module "r" { source = "../r" }` + "\n" + `output "o" { value = file("${path.module}/${var.a}") }`},
		{"terraform {\n backend \"s3\" { key = format(\"%s/%v\", local.a, terraform.workspace) }\n}\nlocals { a = join(\"-\", [for k, v in local.a : lower(k) if v]) }", `a = {b = -1}`},
		{`data "terraform_remote_state" "s" {` + "\nfor_each = toset([\"a\"])\nbackend = \"local\"\nconfig = {path = each.key}\n}\n", `locals { a = try(regex("a+", "b"), replace("a", "/a/", "b"), lookup(local.b, "c", 1)) }`},
		{`include { path = find_in_parent_folders("root.hcl") }` + "\ndependency \"d\" { config_path = \"../m\" }\ninputs = {a = dependency.d.outputs.a}\nterraform { source = \"../m\" }", "generate \"g\" {\npath = \"g.tf\"\ncontents = <<E\nlocals {}\nE\n}\nlocals { a = read_terragrunt_config(\"${get_env(\"A\", \"b\")}.hcl\") }"},
		{"unit \"u\" {\nsource = \"../m\"\npath = \"u\"\nvalues = {a = 1}\n}\nstack \"s\" {\nsource = \".\"\npath = \"s\"\n}", `inputs = {a = values.a ? split("/", path_relative_to_include())[0] : "%{if true}a%{endif}"}`},
		{`{"module": {"m": {"source": "../m", "a": ["${file(\"x\")}", 1e3, null]}}}`, `{"a": {"b": "${"}}`},
	} {
		f.Add(seed[0], seed[1])
	}
	f.Fuzz(func(t *testing.T, a, b string) {
		tree := files{
			"r/main.tf": a, "r/terraform.tfvars": b, "m/main.tf": b, "m/terragrunt.hcl": b, "root.hcl": b,
			"j/main.tf.json": a, "j/terraform.tfvars.json": b, "u/terragrunt.hcl": a, "s/" + StackFile: a,
		}
		for name, text := range tree {
			tree[name] = strings.TrimLeft(text, "->") // not a link
		}
		for _, dir := range []string{"r", "j", "u", "s/.terragrunt-stack/u"} {
			req := Request{Root: project.Root{Dir: dir, Origin: project.Origin{Rule: "rule"}}}
			outline, err := NewTree(tree.fs()).Outline(req)
			if err != nil {
				t.Fatal(err)
			}
			if again := tree.scan(t, req); again.State != outline.State || !reflect.DeepEqual(again.Outputs, outline.Outputs) {
				t.Errorf("%s: two scans differ: %+v and %+v", dir, again, outline.Root)
			}
			if dir == "r" && !outline.Inputs.Touched([]string{"r/main.tf"}) {
				t.Error("the root does not depend on its own file")
			}
		}
		SameCode([]byte(a), []byte(b))
	})
}
