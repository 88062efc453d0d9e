package cli

// This file holds the shell completion scripts. They ask `chant __complete`
// for candidates, so they need no change when a command is added.

import (
	"embed"
	"fmt"
)

//go:embed scripts
var scripts embed.FS

// completionScript returns the completion script for bash, zsh or fish.
func completionScript(shell string) ([]byte, error) {
	script, err := scripts.ReadFile("scripts/chant." + shell)
	if err != nil {
		return nil, fmt.Errorf("no completion for %q; use bash, zsh or fish", shell)
	}
	return script, nil
}
