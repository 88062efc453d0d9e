package tfscan

import (
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/engine/project"
)

func TestSameCode(t *testing.T) {
	t.Parallel()
	const code = "resource \"a\" \"b\" {\n  x = \"1 # 2\"\n  y = <<T\n# text\nT\n}\n"
	for other, want := range map[string]bool{
		"// why\n\nresource \"a\"   \"b\" {\r\n x=\"1 # 2\" /* so */\n\n y = <<T\n# text\nT\n} # end": true,
		"resource \"a\" \"b\" {\n  x = \"1 # 3\"\n  y = <<T\n# text\nT\n}\n":                          false,
		"resource \"a\" \"b\" {\n  x = \"1 # 2\"\n  y = <<T\n# other\nT\n}\n":                         false,
		"resource \"a\" \"b\" {\n  x = \"1 # 2\" y = <<T\n# text\nT\n}\n":                             false,
		"/*\n" + code + "*/\n": false,
	} {
		if got := SameCode([]byte(code), []byte(other)); got != want {
			t.Errorf("%q: the same is %v", other, got)
		}
	}
	if !SameCode(nil, []byte("# only words\n")) {
		t.Error("a new file of comments is code")
	}
}

func TestReadsAsData(t *testing.T) {
	t.Parallel()
	for expr, want := range map[string]bool{
		`1`:                                     false,
		`file("other.txt")`:                     false,
		`filemd5("notes.tf")`:                   true,
		`path.module`:                           true,
		`file("${path.module}/notes.tf")`:       true,
		`fileset(path.module, "*.tf")`:          true,
		`file("${path.module}/${var.name}.tf")`: true,
	} {
		tree := NewTree(fstest.MapFS{"r/main.tf": {Data: []byte(uses(expr))}, "r/notes.tf": {}, "r/other.txt": {}})
		root, err := tree.Scan(Request{ProjectDir: ".", Root: project.Root{Name: "r", Dir: "r"}})
		if err != nil {
			t.Fatal(err)
		}
		if got := root.Inputs.ReadsAsData("r/notes.tf"); got != want {
			t.Errorf("%s: read as data is %v", expr, got)
		}
	}
}
