//go:build e2e || soak

package main

import (
	"io"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/cli"
)

func TestCompletion(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"appr":                     "approve",
		"__":                       "",
		"config ":                  "print",
		"completion ":              "bash zsh fish",
		"completion bash ":         "",
		"version --j":              "--json",
		"config print --config ":   "",
		"config print --config = ": "",
		"nonsense ":                "",
	} {
		var out strings.Builder
		code := execute(t.Context(), append([]string{"__complete", "--"}, strings.Split(line, " ")...), &cli.Host{Stdout: &out, Stderr: io.Discard})
		var got []string
		for candidate := range strings.Lines(out.String()) {
			got = append(got, strings.Fields(candidate)[0])
		}
		if code != 0 || strings.Join(got, " ") != want {
			t.Errorf("%q: exit %d, %q; want %q", line, code, got, want)
		}
	}
}
