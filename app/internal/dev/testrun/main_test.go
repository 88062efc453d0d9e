package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == measureArg {
		main()
	}
	m.Run()
}

func TestSuites(t *testing.T) {
	file := func(tag, name, body string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte("//go:build " + tag + "\n\npackage p\nimport \"testing\"\nfunc " + name + "(t *testing.T) {" + body + "}\n")}
	}
	t.Setenv("RACE", "")
	t.Chdir(t.TempDir())
	err := os.CopyFS(".", fstest.MapFS{
		"go.mod":             {Data: []byte("module example.test\ngo 1.26\n")},
		"mixed/a_test.go":    file("gc", "TestFast", `t.Log("starting"); t.Skip("x is missing: install x")`),
		"mixed/b_test.go":    file("e2e", "TestSlow", ""),
		"only/a_test.go":     file("e2e", "TestOnly", ""),
		"only/b_test.go":     file("soak", "TestRepeated", `t.Error("only the soak runs it")`),
		"app/a_test.go":      file("gc", "TestIntegration", ""),
		"crashing/a_test.go": file("gc", "TestCrash", `go panic("crashed"); select {}`),
		"failing/a_test.go":  file("gc", "TestFailing", `t.Error("wrong\nand a long log")`),
		"broken/a_test.go":   file("gc", "TestBroken", "typo()"),
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		suite, pattern, want string
		ok, okInCI           bool
	}{
		{"test", "./mixed", "SKIPPED: x is missing: install x\n    mixed TestFast\n0 passed, 0 failed, 1 skipped\n", true, false},
		{"test", "./crashing", "panic: crashed", false, false},
		{"test", "./failing", "FAILED failing TestFailing\n    a_test.go:5: wrong\nFAILED failing\n", false, false},
		{"test", "./broken", "undefined: typo", false, false},
		{"e2e", "./...", "3 passed, 0 failed, 0 skipped\n", true, true},
		{"test", "./app", "no tests", false, false},
		{"e2e", "./app", " ./app\n", true, true},
		{"soak", "./only", "only the soak runs it", false, false},
		{"e2e", "./broken", "no tests", false, false},
	} {
		var out strings.Builder
		r := newReport(&out)
		if err := runSuite(t.Context(), r, tc.suite, []string{tc.pattern}); err != nil {
			t.Fatal(err)
		}
		if ok, inCI := r.finish(false), r.finish(true); ok != tc.ok || inCI != tc.okInCI || !strings.Contains(out.String(), tc.want) {
			t.Errorf("%+v: got %v, in CI %v:\n%s", tc, ok, inCI, &out)
		}
	}
}

func TestRaceRunsEachPackageOnce(t *testing.T) {
	t.Setenv("RACE", "1")
	const engine, pure = "github.com/chant-bot/chant/engine/", "github.com/chant-bot/chant/app/internal/rules/rootstate"
	runs, err := plan(t.Context(), "test", []string{engine + "gate", pure})
	if err != nil || len(runs) != 2 || !slices.Contains(runs[0].flags, "-race") ||
		!slices.Equal(runs[0].packages.paths(), []string{engine + "gate"}) || !slices.Equal(runs[1].packages.paths(), []string{pure}) {
		t.Errorf("got %v, %v", runs, err)
	}
}

// A test that is renamed or a package that is added must not drop out of its suite unnoticed.
func TestTheListsOfTheSuitesAreCurrent(t *testing.T) {
	t.Parallel()
	all, err := list(t.Context(), []string{"../../../../..."})
	if err != nil {
		t.Fatal(err)
	}
	tests := all.matching(driver)[0].tests
	for _, name := range tofuDifferences {
		if !slices.Contains(tests[""], name) && !slices.Contains(tests["e2e"], name) {
			t.Errorf("the Terraform driver has no test %s", name)
		}
	}
	for _, name := range longScenarios {
		if has := all.where(func(p goPackage) bool { return slices.Contains(p.tests[""], name) }); !slices.Equal(has.paths(), all.matching(scenarios).paths()) {
			t.Errorf("%s must be a test of the scenarios alone, and is one of %v", name, has.paths())
		}
	}
	for _, p := range all.without(matrices).without(regexp.MustCompile(`/(testrun|mutants)$`)) {
		files, _ := filepath.Glob(filepath.Join(p.dir, "*_test.go"))
		for _, file := range files {
			if text, err := os.ReadFile(file); err != nil || strings.Contains(string(text), "testenv.Soak()") {
				t.Errorf("%s has cases for the soak, so add its package to matrices (%v)", file, err)
			}
		}
	}
}

func TestCachedResultsFollowProgramsAndSettings(t *testing.T) {
	bin := t.TempDir()
	t.Setenv("PATH", os.Getenv("PATH")+string(filepath.ListSeparator)+bin)
	t.Setenv("CI", "")
	t.Setenv("GOFLAGS", "")
	t.Setenv("RACE", "")
	t.Chdir(t.TempDir())
	err := os.CopyFS(".", fstest.MapFS{
		"go.mod":    {Data: []byte("module example.test\ngo 1.26\n")},
		"a_test.go": {Data: []byte("package p\nimport \"testing\"\nfunc TestA(t *testing.T) { t.Skip(`x is missing`) }\n")},
	})
	if err != nil {
		t.Fatal(err)
	}
	install := func(text string) {
		if err := os.WriteFile(filepath.Join(bin, "x"), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct {
		name   string
		change func()
		cached bool
	}{
		{"first run", func() {}, false},
		{"no change", func() {}, true},
		{"new program", func() { install("1") }, false},
		{"upgraded program", func() { install("1.1") }, false},
		{"new seed", func() { t.Setenv("RAPID_SEED", os.Getenv("RAPID_SEED")+"1") }, false},
		{"CI", func() { t.Setenv("CI", "true") }, false},
		{"CI again", func() {}, false},
	} {
		step.change()
		var out strings.Builder
		r := newReport(&out)
		if err := runSuite(t.Context(), r, "test", []string{"."}); err != nil {
			t.Fatal(err)
		}
		r.finish(false)
		if strings.Contains(out.String(), "(cached)") != step.cached || !strings.Contains(out.String(), "SKIPPED: x is missing") {
			t.Errorf("%s: want the skip, and cached to be %v:\n%s", step.name, step.cached, &out)
		}
	}
}
