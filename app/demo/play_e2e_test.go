//go:build e2e || soak

package demo_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/demo"
)

func TestTheComposedDemoPrintsWhatTheManualQuotes(t *testing.T) {
	isQuoted(t, play(t, demo.Options{Composed: true, Verbose: true}))
}

var (
	quotes = regexp.MustCompile(`(?ms)^~~~text\n(.*?)\n~~~$`)
	// what differs from one run to the next
	runs = regexp.MustCompile(`\b[0-9a-f]{12,64}\b`)
	here = regexp.MustCompile(`github@127\.0\.0\.1:\d+:`)
	dirs = regexp.MustCompile(`"\S*/state/`)
)

// isQuoted checks the quotes in docs/concepts/composed.md against what the demo printed.
func isQuoted(t *testing.T, printed string) {
	t.Helper()
	printed = strings.ReplaceAll("\n"+printed, "\n    | ", "\n")
	printed = dirs.ReplaceAllString(here.ReplaceAllString(runs.ReplaceAllString(printed, "#"), "github:"), `"/srv/`)
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", "concepts", "composed.md"))
	if err != nil {
		t.Fatal(err)
	}
	found := quotes.FindAllStringSubmatch(string(text), -1)
	for _, quote := range found {
		if !strings.Contains(printed, runs.ReplaceAllString(quote[1], "#")) {
			t.Errorf("docs/concepts/composed.md quotes what the demo does not print:\n%s", quote[1])
		}
	}
	if len(found) == 0 {
		t.Error("docs/concepts/composed.md quotes nothing")
	}
	if t.Failed() {
		t.Log(printed)
	}
}
