//go:build e2e || soak

package mutants

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A mutant whose killing test was renamed would look like one that no test notices.
func TestEveryMutantNamesTestsThatExist(t *testing.T) {
	t.Parallel()
	for _, m := range mutants() {
		if m.run == "" {
			continue
		}
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			test, script, _ := strings.Cut(m.run, "/")
			if !m.declares(t, regexp.MustCompile(`(?m)^func (`+test+`)`)) {
				t.Errorf("no test of %s is named %s", m.killers, test)
			}
			if script == "" || script == "job" { // the host of a test without a table
				return
			}
			if _, name, ok := strings.Cut(script, "/cases/"); ok {
				if !m.declares(t, regexp.MustCompile(`name: "`+strings.ReplaceAll(name, "_", " "))) {
					t.Errorf("no conformance case is named %s", name)
				}
				return
			}
			if name, ok := strings.CutSuffix(script, "/job"); ok { // the server would wait for its timeout
				if !m.declares(t, regexp.MustCompile(`\{"`+strings.ReplaceAll(name, "_", " "))) {
					t.Errorf("no scenario is named %s", name)
				}
				return
			}
			if test != "TestScripts" {
				if !m.declares(t, regexp.MustCompile(`(?m)^\s+"`+strings.ReplaceAll(script, "_", " ")+`[^"]*":`)) {
					t.Errorf("no case of a table is named %s", script)
				}
				return
			}
			scripts := filepath.Join(root, m.killers, "testdata", "script")
			file := strings.TrimSuffix(script, "$") + ".txtar"
			_, inCI := os.Stat(filepath.Join(scripts, file))
			_, inSoak := os.Stat(filepath.Join(scripts, "soak", file))
			if inCI != nil && inSoak != nil {
				t.Errorf("there is no such script: %v", inCI)
			}
		})
	}
}

// declares tells whether a test file of the mutant's packages matches.
func (m mutant) declares(t *testing.T, test *regexp.Regexp) bool {
	t.Helper()
	var files []string
	for dir := range strings.FieldsSeq(m.killers) {
		found, err := filepath.Glob(filepath.Join(root, dir, "*_test.go"))
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, found...)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if test.Match(text) {
			return true
		}
	}
	return false
}
