//go:build e2e || soak

package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/testscript"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// jsonField checks fields of a JSON document: json FILE PATH VALUE [PATH VALUE]...
// It has no negated form, which would pass when a field is renamed.
func jsonField(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 3 || len(args)%2 == 0 {
		ts.Fatalf("usage: json file path value [path value]...")
	}
	for i := 1; i < len(args); i += 2 {
		value := json.RawMessage(ts.ReadFile(args[0]))
		for key := range strings.SplitSeq(args[i], ".") {
			if value = child(value, key); value == nil {
				ts.Fatalf("%s: %s: found no %s", args[0], args[i], key)
			}
		}
		if got := strings.Trim(string(value), `"`); got != args[i+1] {
			ts.Fatalf("%s: %s is %s, want %s", args[0], args[i], got, args[i+1])
		}
	}
}

// child returns a field of an object, or nil. For a list, key is an index,
// FIELD=VALUE for the first matching item, or "length".
func child(value json.RawMessage, key string) json.RawMessage {
	var object map[string]json.RawMessage
	if json.Unmarshal(value, &object) == nil {
		return object[key]
	}
	var list []json.RawMessage
	if json.Unmarshal(value, &list) != nil {
		return nil
	}
	if key == "length" {
		return json.RawMessage(strconv.Itoa(len(list)))
	}
	field, want, byField := strings.Cut(key, "=")
	for i, item := range list {
		if key == strconv.Itoa(i) || byField && strings.Trim(string(child(item, field)), `"`) == want {
			return item
		}
	}
	return nil
}

// message checks for a message that testdata/messages.txt names: [!] message FILE NAME [ARG]...
func message(ts *testscript.TestScript, neg bool, args []string) {
	if len(args) < 2 {
		ts.Fatalf("usage: message file name [arg]...")
	}
	table, err := os.ReadFile("testdata/messages.txt")
	ts.Check(err)
	_, rest, found := strings.Cut(string(table), "\n"+args[1]+" ")
	pattern, _, _ := strings.Cut(strings.TrimSpace(rest), "\n")
	if !found || strings.Count(pattern, "%s") < len(args[2:]) {
		ts.Fatalf("messages.txt has no message %s with %d arguments", args[1], len(args[2:]))
	}
	for _, arg := range args[2:] {
		pattern = strings.Replace(pattern, "%s", arg, 1)
	}
	matched, err := regexp.MatchString("(?m)"+strings.ReplaceAll(pattern, "%s", ".*"), ts.ReadFile(args[0]))
	ts.Check(err)
	if matched == neg {
		ts.Fatalf("%s matches %#q: %t, want %t", args[0], pattern, matched, !neg)
	}
}

// A check that a message is absent still passes after the message is reworded,
// so some script must also expect it.
func TestAbsentMessagesAreExpectedElsewhere(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("testdata/*/*.txtar")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no scripts: %v", err)
	}
	variants, err := filepath.Glob(soakScripts)
	noError(t, err)
	files = append(files, variants...)
	use := regexp.MustCompile(`(?m)^(! )?message \S+ (\S+)`)
	phrase := regexp.MustCompile(`(?m)^! std(out|err) '.*[a-z] [a-z].*`)
	expected := map[string]bool{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range use.FindAllStringSubmatch(string(text), -1) {
			expected[m[2]] = expected[m[2]] || m[1] == ""
		}
		if line := phrase.Find(text); line != nil {
			t.Errorf("%s: %s: use json or ! message", file, line)
		}
	}
	for name, ok := range expected {
		if !ok {
			t.Errorf("no script expects the message %s", name)
		}
	}
}

// refused is exitcode that also adds the command and its error to the transcript.
func refused(ts *testscript.TestScript, neg bool, args []string) {
	exitcode(ts, neg, args)
	entry := fmt.Sprintf("$ %s\n%s", strings.Join(args[1:], " "), ts.ReadFile("stderr"))
	ts.Setenv("TRANSCRIPT", ts.Getenv("TRANSCRIPT")+strings.ReplaceAll(entry, ts.Getenv("WORK"), "$WORK"))
}

// golden compares the transcript with testdata/SCRIPT.golden.
func golden(ts *testscript.TestScript, _ bool, _ []string) {
	file, got := filepath.Join("testdata", ts.Name()+".golden"), ts.Getenv("TRANSCRIPT")
	if *update {
		ts.Check(os.WriteFile(file, []byte(got), 0o644))
	}
	want, err := os.ReadFile(file)
	ts.Check(err)
	if diff := cmp.Diff(string(want), got); diff != "" {
		ts.Fatalf("%s differs; run make goldens (-want +got):\n%s", file, diff)
	}
}
