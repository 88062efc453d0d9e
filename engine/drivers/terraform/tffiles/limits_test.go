package tffiles_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

var repeat = strings.Repeat

// nestings return an expression with n levels.
var nestings = map[string]func(n int) string{
	"lists":        func(n int) string { return repeat("[", n) + repeat("]", n) },
	"objects":      func(n int) string { return repeat("{\na = ", n) + "1" + repeat("\n}", n) },
	"parentheses":  func(n int) string { return repeat("(", n) + "1" + repeat(")", n) },
	"calls":        func(n int) string { return repeat("f(1, ", n) + "1" + repeat(")", n) },
	"templates":    func(n int) string { return repeat(`"${`, n) + "1" + repeat(`}"`, n) },
	"heredocs":     func(n int) string { return repeat("<<E\n${", n) + "1" + repeat("}\nE\n", n) },
	"directives":   func(n int) string { return `"` + repeat("%{if a}x", n) + repeat("%{endif}", n) + `"` },
	"negations":    func(n int) string { return repeat("!", n) + "a" },
	"sums":         func(n int) string { return "(1" + repeat("\n+ 1", n) + ")" },
	"sums in for":  func(n int) string { return "{\nfor a in b : a => 1" + repeat("\n+ 1", n) + "}" },
	"conditionals": func(n int) string { return repeat("a ? b : ", n) + "c" },
	"indexes":      func(n int) string { return "a" + repeat("[b]", n) },
	"splats":       func(n int) string { return "a" + repeat("[*]", n) },
}

func overLimit(name, text string) string {
	_, diags := tffiles.Parse(name, []byte(text))
	return tffiles.OverLimit(diags)
}

func TestDeepTextIsRefused(t *testing.T) {
	t.Parallel()
	for kind, nest := range nestings {
		if _, diags := tffiles.Parse("a.tf", []byte(repeat("b {\na = "+nest(990)+"\n}\n", 3))); diags.HasErrors() {
			t.Errorf("990 %s: %v", kind, diags[0])
		}
		deep := nest(1001)
		_, expression := tffiles.ParseExpression("a.tf", deep)
		_, template := tffiles.ParseTemplate("a.tf", "${"+deep+"}")
		for _, got := range []string{
			overLimit("a.tf", "a = "+deep+"\n"), overLimit("a.tf.json", fmt.Sprintf(`{"a": %q}`, "${"+deep+"}")),
			tffiles.OverLimit(expression), tffiles.OverLimit(template),
		} {
			if !strings.HasPrefix(got, "a.tf") || !strings.Contains(got, "limit of 1000 levels") {
				t.Errorf("1001 %s: %q", kind, got)
			}
		}
	}
}

func TestFileLimits(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ what, name, text, want string }{
		{"blocks", "a.tf", repeat("a {\n", 2000), "a.tf:1001: brackets and operators nest deeper"},
		{"wrong closers", "a.tf", "a = " + repeat("[)", 2000), "1000 levels"},
		{"a wide argument", "a.tf", "a = 1\nb = [" + repeat("{},", 25_000) + "]\n", "a.tf:2: the block or argument exceeds the limit of 25000"},
		{"symbols", "a.tf", repeat(",", 1_000_001), "1000000 words"},
		{"size", "a.tf", repeat("a", 16<<20+1), "16 MiB"},
		{"JSON size", "a.json", repeat(" ", 16<<20+1), "16 MiB"},
		{"JSON lists", "a.json", "\n" + repeat("[", 1001), "a.json:2: brackets"},
		{"JSON wrong closers", "a.json", repeat("[}", 25_001), "25000 lists"},
		{"JSON symbols", "a.json", repeat(",", 2_000_001), "2000000 strings"},
		{"JSON escapes", "a.json", `{"a": "\u0024{` + repeat(`\u005b`, 1001) + `"}`, "1000 levels"},
		{"JSON quote in a cluster", "a.json", "[\"\u0600\", \", " + repeat("[", 1001) + `"]`, "1000 levels"},

		{"brackets in text", "a.tf", "# " + repeat("[", 5000) + "\na = \"" + repeat("(-", 5000) + "\"\nb = <<E\n" + repeat("{", 5000) + "\nE\n", ""},
		{"many items", "a.tf", "a = [" + repeat("-b[1], ", 5000) + "]\nb = {\n" + repeat("a = -1 # c\n", 5000) + "}\n", ""},
		{"a long template", "a.tf", `a = "` + repeat("${a + 1} %{if a}b%{else}c%{endif}", 2000) + "\"\n", ""},
		{"JSON in JSON", "a.json", fmt.Sprintf(`{"a": %q, "b": [%s{}]}`, repeat(`[{"\`, 5000), repeat("{},", 30_000)), ""},
	} {
		if got := overLimit(c.name, c.text); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", c.what, got, c.want)
		}
	}
}

func TestALongFileIsParsedOnlyIfItsPartsAreValid(t *testing.T) {
	t.Parallel()
	for item, blocks := range map[string]int{"moved {\nto = a[1]\n}\n": 30_000, "moved {\nb }\n": 0} { // the second has a syntax error
		body, diags := tffiles.Parse("a.tf", []byte(repeat(item, 30_000)))
		content, _, _ := body.PartialContent(tffiles.Schema())
		if len(content.Blocks) != blocks || diags.HasErrors() != (blocks == 0) {
			t.Errorf("%q: %d blocks and %d errors", item, len(content.Blocks), len(diags))
		}
	}
}

func TestAHugeFileIsNotReadWhole(t *testing.T) {
	t.Parallel()
	module, err := tffiles.Load(fstest.MapFS{"a.tf": {Data: make([]byte, 40<<20)}}, ".", "terraform")
	if err != nil || len(module[0].Text) >= 40<<20 || tffiles.OverLimit(module[0].Limits()) == "" {
		t.Errorf("read %d bytes, %v", len(module[0].Text), err)
	}
}

func TestValueRefusesWhatCouldFillTheMemory(t *testing.T) {
	t.Parallel()
	const ten = "[0, 1, 2, 3, 4, 5, 6, 7, 8, 9]"
	for text, refused := range map[string]bool{
		`{a = [-1, "b", 2 * 3e10], c = "x${true ? 1 : 2}"}`:                   false,
		`{for k, v in {a = "b"} : k => [for i in ` + ten + ` : "${v}-${i}"]}`: false,
		`[{a = 1}][*].a`: false,
		repeat("[for a in "+ten+" : ", 12) + "a" + repeat("]", 12):                    true,
		repeat("[for a in ", 40) + `["x"]` + repeat(` : "${a}${a}"]`, 40):             true,
		`"` + repeat("%{for a in "+ten+"}", 12) + "x" + repeat("%{endfor}", 12) + `"`: true,
		`"a${1e99999999}"`:       true,
		`"a${"1e99999999" + 1}"`: true,
	} {
		e, diags := tffiles.ParseExpression("a.tfvars", text)
		if !diags.HasErrors() {
			_, diags = tffiles.Value(e)
		}
		if strings.HasPrefix(tffiles.OverLimit(diags), "a.tfvars:1: ") != refused || diags.HasErrors() != refused {
			t.Errorf("%.80s: %v", text, diags)
		}
		body, _ := tffiles.Parse("a.hcl", []byte("b {\na = "+text+"\n}\n"))
		if got := tffiles.OverLimit(tffiles.Decode(body, &struct{}{})); got != "" != refused {
			t.Errorf("decoding %.80s: %q", text, got)
		}
	}
}
