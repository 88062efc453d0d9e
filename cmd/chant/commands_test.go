//go:build e2e || soak

package main

import (
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/app/cli"
)

func TestHelpGroupsEveryCommand(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	if code := execute(t.Context(), []string{"--help"}, &cli.Host{Stdout: &out, Stderr: io.Discard}); code != 0 {
		t.Fatalf("exit code %d", code)
	}
	_, commands, _ := strings.Cut(out.String(), "\nFlags:\n")
	var headings []string
	for line := range strings.Lines(commands) {
		if line != "\n" && !strings.HasPrefix(line, " ") && !strings.Contains(line, "--help") {
			headings = append(headings, strings.TrimSpace(line))
		}
	}
	// A command without a group would be under "Commands:".
	want := []string{"Everyday commands", "Run the server", "Plan and apply without a server", "Recover from a failure", "Other commands"}
	if diff := cmp.Diff(want, headings); diff != "" {
		t.Errorf("%s\n%s", diff, &out)
	}
}
