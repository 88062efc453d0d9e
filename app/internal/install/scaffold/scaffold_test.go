package scaffold

import (
	"cmp"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/chant-bot/chant/engine/drivers/git"
)

var update = flag.Bool("update", false, "rewrite the want sections")

func write(tb testing.TB, dir, name, text string) {
	tb.Helper()
	if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
		tb.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
		tb.Fatal(err)
	}
}

// run infers and writes the declaration of a directory.
func run(tb testing.TB, o Options) (*Result, error) {
	tb.Helper()
	o.Survey = git.Survey{Branch: "main", Branches: []string{"main", "release"}, Remote: "git@github.com:acme/Infra.git"}
	if err := fs.WalkDir(os.DirFS(o.Dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			o.Survey.Files = append(o.Survey.Files, name)
		}
		return err
	}); err != nil {
		tb.Fatal(err)
	}
	slices.Sort(o.Survey.Files)
	r, err := Infer(o)
	if err != nil {
		return r, err
	}
	return r, r.Write(o.Dir)
}

func describe(r *Result) string {
	var b strings.Builder
	for _, f := range r.Files {
		fmt.Fprintf(&b, "%s %s\n%s", f.Action, f.Name, f.Content)
	}
	for i, findings := range [][]Finding{r.Skipped, r.Unparsed, r.NotCarried, r.Appliers} {
		for _, f := range findings {
			fmt.Fprintf(&b, "%s %s: %s\n", []string{"skipped", "unparsed", "lost", "applier"}[i], f.What, f.Why)
		}
	}
	for _, w := range r.Warnings {
		fmt.Fprintf(&b, "warning %s %q\n", w.Code, w.About)
	}
	return b.String()
}

// Each archive is a repository, and ends with the result that it should give.
func TestLayouts(t *testing.T) {
	t.Parallel()
	archives, _ := filepath.Glob("testdata/*.txtar")
	for _, file := range archives {
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			a, err := txtar.ParseFile(file)
			if err != nil {
				t.Fatal(err)
			}
			dir, want := t.TempDir(), &a.Files[len(a.Files)-1]
			for _, f := range a.Files[:len(a.Files)-1] {
				write(t, dir, f.Name, string(f.Data))
			}
			r, err := run(t, Options{Dir: dir})
			if err != nil {
				t.Fatal(err)
			}
			if *update {
				want.Data = []byte(describe(r))
				write(t, ".", file, string(txtar.Format(a)))
			}
			if diff := gocmp.Diff(string(want.Data), describe(r)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			if again, err := run(t, Options{Dir: dir}); err != nil || len(again.Files) > 0 {
				t.Errorf("a second run: %v, %+v", err, again)
			}
		})
	}
}

const plainCode = `resource "terraform_data" "x" {}`

// versionsOf returns a text without and with the parts between « and ».
func versionsOf(text string) (before, after string) {
	return regexp.MustCompile(`«[^»]*»`).ReplaceAllString(text, ""), strings.NewReplacer("«", "", "»", "").Replace(text)
}

func TestASecondRunKeepsTheLayoutOfTheConfig(t *testing.T) {
	t.Parallel()
	// The new entry goes between the two marks.
	for _, tt := range []struct{ ext, text string }{
		{"json", `{"terraform":{"plainRoots":true,"roots":{"x":{"dir":"a"}«, "b": {"dir": "b"}»}}}`},
		{"json", "\ufeff{\"terraform\": {\"plainRoots\": true, \"roots\": {\r\n\t\"x\": {\r\n\t\t\"dir\": \"a\"\r\n\t}«,\r\n\t\"b\": {\"dir\": \"b\"}»\r\n}}}"},
		{"jsonc", "{\"terraform\": {\"plainRoots\": true, \"roots\": {\n  \"x\": {\"dir\": \"a\"}«,» // why }«\n  \"b\": {\"dir\": \"b\"}»\n}}}"},
		{"jsonc", "{\"terraform\": {\"plainRoots\": true, \"roots\": {\n  \"x\": {\"dir\": \"a\"},«\n  \"b\": {\"dir\": \"b\"},»\n  /* \"y\": {} */\n}}}"},
		{"json", `{"terraform": {"plainRoots": true«, "roots": {"a": {"dir": "a"}, "b": {"dir": "b"}}»}}`},
		{"yaml", "terraform:\n  roots:\n    x:\n      # why\n      dir: a«\n    \"b\": {\"dir\": \"b\"}»\n\n  # plain\n  plainRoots: true\n"},
		{"yaml", "{note: été, terraform: {plainRoots: true, roots: {x: {dir: a}«, \"b\": {\"dir\": \"b\"}»}}}"},
	} {
		before, want := versionsOf(tt.text)
		dir, name := t.TempDir(), "chant.config."+tt.ext
		write(t, dir, "a/main.tf", plainCode)
		write(t, dir, "b/main.tf", plainCode)
		write(t, dir, name, before)
		write(t, dir, "chant.workspace.json", `{"name": "x", "schema": 1}`)
		_, err := run(t, Options{Dir: dir})
		got, readErr := os.ReadFile(filepath.Join(dir, name))
		if string(got) != want || cmp.Or(err, readErr) != nil {
			t.Errorf("%v\ngot  %q\nwant %q", err, got, want)
		}
	}
}

func TestBadInputChangesNothing(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ name, text, want string }{
		{"chant.workspace.json", `{"name": `, "--force"},
		{"chant.config.yaml", "terraform: {roots: 1}", "--force"},
		{"chant.workspace.yaml", "name: x", "must be JSON"},
		{"atlantis.yaml", "projects: [", "atlantis.yaml"},
		{"atlantis.yaml", "projects: {dir: a}", "must be a list"},
	} {
		dir := t.TempDir()
		write(t, dir, "a/main.tf", plainCode)
		write(t, dir, tt.name, tt.text)
		_, err := run(t, Options{Dir: dir})
		entries, _ := os.ReadDir(dir)
		if got, _ := os.ReadFile(filepath.Join(dir, tt.name)); err == nil || !strings.Contains(err.Error(), tt.want) || string(got) != tt.text || len(entries) != 2 {
			t.Errorf("%s: %v, %q, %d entries", tt.text, err, got, len(entries))
		}
		if _, err := run(t, Options{Dir: dir, Force: true}); (err == nil) != (tt.want == "--force") {
			t.Errorf("%s, forced: %v", tt.text, err)
		}
	}
}

func TestIncludeAndExcludeLast(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, name := range []string{"a", "old/b", "new/c", "later/modules/e", "examples/d"} {
		write(t, dir, name+"/main.tf", plainCode)
	}
	for _, o := range []Options{{Exclude: []string{"old", "new"}, Include: []string{"examples"}}, {Exclude: []string{"later"}}, {}} {
		o.Dir = dir
		r, err := run(t, o)
		if err != nil || len(r.Roots) != 2 || r.Roots[1].Dir != "examples/d" {
			t.Fatalf("%+v: %v, %+v", o, err, r)
		}
	}
}

func TestFlagsThatNameNothingAreRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, dir, "a/main.tf", plainCode)
	write(t, dir, "docs/a.md", "")
	for want, o := range map[string]Options{
		`--branch "mian"`:       {Branch: "mian"},
		`--include "docs"`:      {Include: []string{"a", "docs"}},
		`--exclude "b*"`:        {Exclude: []string{"docs", "b*"}},
		`--exclude "a/main.tf"`: {Exclude: []string{"a/main.tf"}},
	} {
		o.Dir = dir
		if _, err := run(t, o); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	if r, err := run(t, Options{Dir: dir, Branch: "release"}); err != nil || r.Branch != "release" || len(r.Files) != 2 {
		t.Errorf("%v, %+v", err, r)
	}
}

func TestAnExcludedRootStaysDeclared(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, dir, "a/main.tf", plainCode)
	write(t, dir, "a/dev.tfvars", "")
	if _, err := run(t, Options{Dir: dir}); err != nil {
		t.Fatal(err)
	}
	write(t, dir, "a/prod.tfvars", "")
	for _, exclude := range [][]string{{"a"}, nil} {
		r, err := run(t, Options{Dir: dir, Exclude: exclude})
		if err != nil {
			t.Fatal(err)
		}
		if len(r.Skipped) > 0 || len(r.Roots) != 1 || !r.Roots[0].Declared || !strings.Contains(describe(r), `warning still-declared ["dev-a"]`) {
			t.Errorf("%q: %d roots\n%s", exclude, len(r.Roots), describe(r))
		}
	}
}

func TestAnExclusionExtendsAListInYAML(t *testing.T) {
	t.Parallel()
	const config = "terraform:\n  exclude:\n    - a\n%s  plainRoots: true\n"
	dir := t.TempDir()
	write(t, dir, "b/main.tf", plainCode)
	write(t, dir, "chant.workspace.json", `{"name": "x", "schema": 1}`)
	write(t, dir, "chant.config.yaml", fmt.Sprintf(config, ""))
	_, err := run(t, Options{Dir: dir, Exclude: []string{"b"}})
	if got, _ := os.ReadFile(filepath.Join(dir, "chant.config.yaml")); err != nil || string(got) != fmt.Sprintf(config, "    - \"b\"\n") {
		t.Errorf("%v\n%s", err, got)
	}
}
