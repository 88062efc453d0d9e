package main

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const root = "../../../.."

func module(t *testing.T) packages {
	t.Helper()
	files(t) // go test does not see what go list reads, so a new package would leave a cached result valid
	all, err := list(t.Context(), []string{root + "/..."})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

const subjectsFile = "app/internal/dev/testrun/subjects.go"

// files returns the paths of the module's files and directories, without those that tools or builds write.
func files(t *testing.T) (paths []string) {
	t.Helper()
	err := fs.WalkDir(os.DirFS(root), ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && (d.Name() == "node_modules" || slices.Contains([]string{".git", ".cache", "bin", "dist"}, path)) {
			return fs.SkipDir
		}
		paths = append(paths, path)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

func TestCIStaysWithinItsBudget(t *testing.T) {
	t.Parallel()
	all := module(t)
	t.Logf("CI has %d integration tests", declared.counted(all).count())
	if err := declared.checkTests(all); err != nil {
		t.Error(err)
	}
}

// A test that is renamed or a package that is added must not drop out of its suite unnoticed.
func TestTheListsOfTheSuitesAreCurrent(t *testing.T) {
	t.Parallel()
	all := module(t)
	known := tests{}
	for _, p := range all {
		known[p.name] = slices.Concat(p.integrationTests(), p.scripts)
	}
	for dir, names := range union(declared.smoke, declared.kept, declared.moved, declared.raced, declared.tofu) {
		for _, name := range names {
			// Only a run finds a case of a table.
			test, _, _ := strings.Cut(name, "/")
			if test == "TestScripts" {
				test = name
			}
			if !slices.Contains(known[dir], test) {
				t.Errorf("./%s has no integration test %s", dir, test)
			}
		}
	}
	patterns := slices.Concat(integration, unraced, hosts, matrices, approvals, judge, mutants, driver, slices.Collect(maps.Keys(declared.maxCases)))
	for _, dir := range patterns {
		if len(all.matching([]string{dir})) == 0 {
			t.Errorf("no package with tests matches %s", dir)
		}
	}
	for _, p := range all.without(matrices).without(mutants).without([]string{"app/internal/dev/testrun"}) {
		files, _ := filepath.Glob(filepath.Join(p.dir, "*_test.go"))
		for _, file := range files {
			if text, err := os.ReadFile(file); err != nil || strings.Contains(string(text), "testenv.Soak()") {
				t.Errorf("%s has cases for the soak, so add its package to matrices (%v)", file, err)
			}
		}
	}
}

func TestWhatCIMustRunHasNotMoved(t *testing.T) {
	t.Parallel()
	compatibility := regexp.MustCompile(`^TestReleased|^TestScripts(/released|$)`)
	required := union(declared.smoke, declared.kept)
	for dir, names := range declared.moved {
		for _, name := range names {
			// Skipping a case also skips those below it, so only a whole test can have kept cases.
			hides := strings.Contains(name, "/") && slices.ContainsFunc(required[dir], func(r string) bool { return within(r, []string{name}) })
			if hides || within(name, required[dir]) || compatibility.MatchString(name) {
				t.Errorf("%s of ./%s must stay in CI: move another test", name, dir)
			}
		}
	}
	for dir, names := range union(declared.raced, declared.tofu) {
		for _, name := range names {
			if within(name, declared.moved[dir]) {
				t.Errorf("%s of ./%s has moved, so remove it from raced and tofu", name, dir)
			}
		}
	}
}

func TestEveryTestRunsInCIOrInTheSoak(t *testing.T) {
	t.Setenv("RACE", "1")
	all := module(t)
	for _, p := range all {
		runs := slices.Concat(declared.fast(packages{p}), declared.endToEnd(packages{p}), suites["soak"](declared, packages{p}))
		for tag, names := range p.tests {
			for _, name := range slices.Concat(names, p.scripts) {
				if !slices.ContainsFunc(runs, func(g goTest) bool { return selects(g, p, tag, name) }) {
					t.Errorf("no suite runs %s of ./%s", name, p.name)
				}
			}
		}
	}
}

// selects reports whether a run has a test that needs a build tag. Repeats with another planner and fuzzing do not count.
func selects(g goTest, p goPackage, tag, name string) bool {
	flags := strings.Join(g.flags, " ")
	if len(g.packages) == 0 || strings.Contains(flags, "-fuzz=") || strings.Contains(strings.Join(g.env, " "), "TEST_PLANNER") {
		return false
	}
	return strings.Contains(flags, tag) && (g.run == nil || within(name, g.run[p.name])) && !within(name, g.skip[p.name])
}

func TestEverySubjectExistsAndEveryPackageHasOne(t *testing.T) {
	t.Parallel()
	all, paths := module(t), files(t)
	run, _ := declared.inCI(all)
	for _, path := range slices.AppendSeq(slices.Clone(declared.approving), maps.Keys(declared.subjects)) {
		if !slices.Contains(paths, path) {
			t.Errorf("%s names %s, which does not exist", subjectsFile, path)
		}
	}
	for path, s := range declared.subjects {
		for _, dir := range s.e2e {
			if dir != everything && makeCommands("e2e", all.matching([]string{dir}), run) == nil {
				t.Errorf("%s calls for %s, where make e2e has no test", path, dir)
			}
		}
		for _, dir := range s.moved {
			if makeCommands("e2e-moved", all.matching([]string{dir}), declared.moved) == nil {
				t.Errorf("%s calls for %s, where no test has moved", path, dir)
			}
		}
	}
	for _, path := range paths {
		if _, found := declared.subjectOf(path); !found && strings.HasSuffix(path, ".go") && !isTest(path) {
			t.Errorf("no entry of subjects in %s has %s", subjectsFile, path)
		}
	}
}
