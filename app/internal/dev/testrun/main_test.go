package main

import (
	"os"
	"path/filepath"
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
		"go.mod":             {Data: []byte("module example.test\ngo 1.27\n")},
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
		if err := runSuite(t.Context(), r, levels{}, tc.suite, []string{tc.pattern}); err != nil {
			t.Fatal(err)
		}
		if ok, inCI := r.finish(false), r.finish(true); ok != tc.ok || inCI != tc.okInCI || !strings.Contains(out.String(), tc.want) {
			t.Errorf("%+v: got %v, in CI %v:\n%s", tc, ok, inCI, &out)
		}
	}
}

func TestRaceRunsEachPackageOnce(t *testing.T) {
	t.Setenv("RACE", "1")
	const engine = "github.com/chant-bot/chant/engine/"
	all, err := list(t.Context(), []string{engine + "gate", engine + "drivers/exec"})
	runs := declared.fast(all)
	if err != nil || len(runs) != 2 || !slices.Contains(runs[0].flags, "-race") || slices.Contains(runs[1].flags, "-race") ||
		!slices.Equal(runs[0].packages.paths(), []string{engine + "drivers/exec"}) || !slices.Equal(runs[1].packages.paths(), []string{engine + "gate"}) {
		t.Errorf("got %v, %v", runs, err)
	}
}

func TestWhatStartsAGoroutine(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]bool{
		"\tgo func() {":                         true,
		"\t\tgo s.serve(ctx)":                   true,
		"func f() { go g[int]() }":              true,
		"\twg.Go(func() {":                      true,
		"\tcontext.AfterFunc(ctx, stop)":        true,
		"\t\"example.test/app/util/parallel\"":  true,
		"\t// Errors go up (to the caller).":    false,
		"\texec.Command(\"go\", \"list\")":      false,
		"\tt.Parallel()\n\tvar mu sync.RWMutex": false,
	} {
		if got := startsGoroutine([]byte(source)); got != want {
			t.Errorf("%q: got %v", source, got)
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
		"go.mod":    {Data: []byte("module example.test\ngo 1.27\n")},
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
		if err := runSuite(t.Context(), r, levels{}, "test", []string{"."}); err != nil {
			t.Fatal(err)
		}
		r.finish(false)
		if strings.Contains(out.String(), "(cached)") != step.cached || !strings.Contains(out.String(), "SKIPPED: x is missing") {
			t.Errorf("%s: want the skip, and cached to be %v:\n%s", step.name, step.cached, &out)
		}
	}
}
