package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

// enterModule makes a module the current directory. Its two packages have tests of the same names.
func enterModule(t *testing.T) {
	t.Helper()
	source := &fstest.MapFile{Data: []byte(`package p
import "testing"
func TestOne(t *testing.T) {}
func TestOneMore(t *testing.T) {}
func TestScripts(t *testing.T) {
	for _, name := range []string{"a", "ab", "b (c)"} { t.Run(name, func(*testing.T) {}) }
}
`)}
	t.Setenv("RACE", "")
	t.Chdir(t.TempDir())
	err := os.CopyFS(".", fstest.MapFS{
		"go.mod":                             {Data: []byte("module example.test\ngo 1.27\n")},
		"app/a_test.go":                      source,
		"cmd/chant/a_test.go":                source,
		"cmd/chant/testdata/script/a.txtar":  {},
		"cmd/chant/testdata/script/ab.txtar": {},
	})
	if err != nil {
		t.Fatal(err)
	}
}

func ran(r *report) (names []string) {
	for id := range r.ended {
		if id.name != "" {
			names = append(names, id.String())
		}
	}
	slices.Sort(names)
	return names
}

func TestEachLevelRunsItsOwnTests(t *testing.T) {
	enterModule(t)
	l := levels{
		smoke: tests{"app": {"TestScripts/ab"}},
		kept:  tests{"cmd/chant": {"TestScripts/b_(c)"}},
		moved: tests{"app": {"TestOne", "TestScripts/a"}, "cmd/chant": {"TestScripts"}},
	}
	moved := []string{"app TestOne", "app TestScripts", "app TestScripts/a", "chant TestScripts", "chant TestScripts/a", "chant TestScripts/ab", "chant TestScripts/b_(c)"}
	for suite, want := range map[string][]string{
		"smoke": {"app TestScripts", "app TestScripts/ab"},
		"e2e": {
			"app TestOneMore", "app TestScripts", "app TestScripts/ab", "app TestScripts/b_(c)",
			"chant TestOne", "chant TestOneMore", "chant TestScripts", "chant TestScripts/b_(c)",
		},
		"e2e-moved": moved,
	} {
		var out strings.Builder
		r := newReport(&out)
		if err := runSuite(t.Context(), r, l, suite, []string{"./..."}); err != nil {
			t.Fatalf("%s: %v\n%s", suite, err, &out)
		}
		if diff := cmp.Diff(want, ran(r)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", suite, diff)
		}
	}
}

func TestARunFailsForAWrongNameOrTooManyCases(t *testing.T) {
	enterModule(t)
	for _, tc := range []struct {
		suite string
		l     levels
		want  string
	}{
		{"smoke", levels{smoke: tests{"app": {"TestOne", "TestScripts/gone"}}}, "./app did not run TestScripts/gone"},
		{"e2e", levels{kept: tests{"app": {"TestScripts/gone"}}}, "./app did not run TestScripts/gone"},
		{"e2e-moved", levels{moved: tests{"app": {"TestScripts/gone"}}}, "./app did not run TestScripts/gone"},
		{"e2e", levels{maxCases: map[string]int{"app": 4}}, "./app ran 5 cases, and its cap is 4: add 1 to moved"},
		{"e2e", levels{maxCases: map[string]int{"app": 4}, moved: tests{"app": {"TestScripts/a"}}}, "<nil>"},
	} {
		var out strings.Builder
		err := runSuite(t.Context(), newReport(&out), tc.l, tc.suite, []string{"./app"})
		if !strings.Contains(fmt.Sprint(err), tc.want) {
			t.Errorf("%s with %+v: got %v, want %s\n%s", tc.suite, tc.l, err, tc.want, &out)
		}
	}
}

func TestATestBeyondTheCapMustMove(t *testing.T) {
	enterModule(t)
	all, err := list(t.Context(), []string{"./cmd/chant"})
	if err != nil {
		t.Fatal(err)
	}
	in := func(names ...string) tests { return tests{"cmd/chant": names} }
	// The package has three tests and two scripts.
	for _, tc := range []struct {
		l    levels
		want string
	}{
		{levels{maxTests: 5}, "<nil>"},
		{levels{maxTests: 4}, "CI has 5 integration tests, and the cap is 4: add 1 to moved"},
		{levels{maxTests: 4, moved: in("TestOne")}, "<nil>"},
		{levels{maxTests: 4, moved: in("TestScripts/a")}, "<nil>"},
		{levels{maxTests: 2, moved: in("TestScripts")}, "<nil>"},
		{levels{maxTests: 2, moved: in("TestScripts"), kept: in("TestScripts/a")}, "CI has 3"},
		{levels{maxTests: 5, maxSmoke: 1, smoke: in("TestOne", "TestScripts/a")}, "make smoke has 2 tests, and the cap is 1"},
	} {
		if err := tc.l.checkTests(all); !strings.Contains(fmt.Sprint(err), tc.want) {
			t.Errorf("%+v: got %v, want %s", tc.l, err, tc.want)
		}
	}
}
