package command

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// textsWithCommands returns every golden note and reply that names a command.
func textsWithCommands(t *testing.T) []string {
	t.Helper()
	files, _ := filepath.Glob("../note/testdata/*.md")
	var texts []string
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range regexp.MustCompile(`(?m)^## .*`).Split(string(data), -1) {
			if regexp.MustCompile(`chant (approve|revoke|plan|apply|unlock)`).MatchString(text) {
				texts = append(texts, text)
			}
		}
	}
	if len(texts) == 0 {
		t.Fatal("no golden text names a command")
	}
	return texts
}

func TestCopyOfOurTextIsNeverACommand(t *testing.T) {
	t.Parallel()
	markup := regexp.MustCompile("(?m)<[^>]*>|`|\\*\\*|^[#>]+ ")
	wrap := regexp.MustCompile(`(.{8,}?) `)
	const own = "chant revoke pr-1 mine"
	for _, text := range textsWithCommands(t) {
		rendered := markup.ReplaceAllString(text, "")
		quoted := "> " + strings.ReplaceAll(text, "\n", "\n> ")
		for _, copied := range []string{
			"-----Original Message-----\nFrom: chant\n\n" + rendered,
			"________________\r\nVon: chant\r\nBetreff: Re: VPC\r\n\r\n" + strings.ReplaceAll(rendered, " ", "\u00a0"),
			"差出人: chant\n" + wrap.ReplaceAllString(rendered, "$1\n"),
			rendered, text, quoted,
		} {
			if p := Parse("Not yet, please wait.\n\n"+copied, ""); len(p.Commands) > 0 {
				t.Fatalf("ran %q in:\n%s", p.Commands[0].Raw, copied)
			}
			if p := Parse(own+"\n\n"+copied, ""); len(p.Commands) != 1 || p.Commands[0].Raw != own || len(p.Near) > 0 {
				t.Fatalf("got %+v for a command above:\n%s", p, copied)
			}
		}
		if p := Parse(quoted+"\n\n"+own, ""); len(p.Commands) != 1 || len(p.Near) > 0 {
			t.Fatalf("got %+v for a command below:\n%s", p, quoted)
		}
		if p := Parse(rendered+"\n\n"+own, ""); len(p.Commands) > 0 || len(p.Near) != 1 {
			t.Fatalf("got %+v, want one hint, for a command below:\n%s", p, rendered)
		}
	}
}

func TestApproveLineWrappedByAMailClient(t *testing.T) {
	t.Parallel()
	plan := "jcs1-sha256:" + strings.Repeat("a", 64)
	for between, joined := range map[string]bool{"\n": true, " \r\n": true, "\n\n": false, "\n> ": false, "\nnot ": false} {
		p := Parse("chant approve pr-1 pr-apply --plan"+between+plan, "")
		if len(p.Commands) != 1 || (p.Commands[0].Digest.String() == plan) != joined {
			t.Errorf("with %q: %+v", between, p)
		}
	}
}
