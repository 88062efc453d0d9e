package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// event is a line of go test -json.
type event struct {
	Action  string `json:"Action"`
	Package string `json:"Package"`
	Test    string `json:"Test"`
	Output  string `json:"Output"`
}

type testID struct{ pkg, name string }

func (id testID) String() string { return strings.TrimSpace(path.Base(id.pkg) + " " + id.name) }

// report prints what plain go test would, and collects failures and skips.
type report struct {
	out      io.Writer
	running  map[testID][]string // output so far
	ended    map[testID]string   // pass, fail or skip
	passed   int
	failures []string
	skips    map[string][]string // tests by reason
}

func newReport(out io.Writer) *report {
	return &report{out: out, running: map[testID][]string{}, ended: map[testID]string{}, skips: map[string][]string{}}
}

func (r *report) read(events io.Reader) {
	for lines := bufio.NewReader(events); ; {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) != nil {
			e = event{Output: string(line)}
		}
		r.add(e)
		if err != nil {
			return
		}
	}
}

func (r *report) add(e event) {
	id := testID{e.Package, e.Test}
	if e.Action == "pass" || e.Action == "fail" || e.Action == "skip" {
		r.ended[id] = e.Action
	}
	switch {
	case e.Action == "fail":
		r.failures = append(r.failures, id.String()+lastMessages(strings.Join(r.running[id], "")))
		// A crash or timeout fails the package and leaves its tests unfinished.
		for other, output := range r.running {
			if other == id || e.Test == "" && other.pkg == e.Package {
				fmt.Fprint(r.out, strings.Join(output, ""))
				delete(r.running, other)
			}
		}
	case e.Test == "":
		if e.Output != "PASS\n" && !strings.HasSuffix(e.Output, "[no test files]\n") {
			fmt.Fprint(r.out, e.Output)
		}
	case e.Action == "pass":
		r.passed++
		delete(r.running, id)
	case e.Action == "skip":
		reason := skipReason(strings.Join(r.running[id], ""))
		r.skips[reason] = append(r.skips[reason], id.String())
		delete(r.running, id)
	case !strings.HasPrefix(e.Output, "=== "):
		r.running[id] = append(r.running[id], e.Output)
	}
}

// cases counts the tests of a package that have no cases of their own, at any depth.
func (r *report) cases(pkg string) int {
	leaves := map[string]bool{}
	var parents []string
	for id := range r.ended {
		if id.pkg == pkg && id.name != "" {
			leaves[id.name] = true
			parents = append(parents, path.Dir(id.name))
		}
	}
	for _, parent := range parents {
		delete(leaves, parent)
	}
	return len(leaves)
}

// missed reports whether a test did not run, although no failure or skip prevented it.
func (r *report) missed(id testID) bool {
	if r.ended[id] != "" || r.ended[testID{pkg: id.pkg}] != "pass" {
		return false
	}
	for parent := path.Dir(id.name); parent != "."; parent = path.Dir(parent) {
		if r.ended[testID{id.pkg, parent}] == "skip" {
			return false
		}
	}
	return true
}

var logLine = regexp.MustCompile(`(?m)^\s+(\S+\.go):\d+: (.+)$`)

// lastMessages quotes the start of a failed test's last messages, which a long log would hide.
func lastMessages(output string) string {
	const shown = 3
	var quoted strings.Builder
	all := logLine.FindAllString(output, -1)
	for _, message := range all[max(0, len(all)-shown):] {
		fmt.Fprintf(&quoted, "\n    %.400s", strings.TrimSpace(message))
	}
	return quoted.String()
}

// skipReason returns the last message, apart from the transcript that testscript logs on exit.
func skipReason(output string) string {
	reason := "no reason given"
	for _, match := range logLine.FindAllStringSubmatch(output, -1) {
		if match[1] != "testscript.go" {
			reason = match[2]
		}
	}
	return reason
}

// finish prints the closing lines and reports whether the run succeeded.
func (r *report) finish(ci bool) bool {
	fmt.Fprintln(r.out)
	for _, failure := range r.failures {
		fmt.Fprintln(r.out, "FAILED", failure)
	}
	const shown = 3
	skipped := 0
	for _, reason := range slices.Sorted(maps.Keys(r.skips)) {
		tests := slices.Sorted(slices.Values(r.skips[reason]))
		skipped += len(tests)
		if len(tests) > shown {
			tests = append(tests[:shown], fmt.Sprintf("and %d more", len(tests)-shown))
		}
		fmt.Fprintf(r.out, "SKIPPED: %s\n    %s\n", reason, strings.Join(tests, "\n    "))
	}
	ok := len(r.failures) == 0
	switch {
	case ci && skipped > 0:
		fmt.Fprintln(r.out, "With CI=true, a skip is a failure.")
		ok = false
	case ok && r.passed+skipped == 0:
		fmt.Fprintln(r.out, "This suite has no tests in these packages; docs/contributing/testing.md says which suite runs what.")
		ok = false
	}
	fmt.Fprintf(r.out, "%d passed, %d failed, %d skipped\n", r.passed, len(r.failures), skipped)
	return ok
}
