// Package completion holds the shell completion scripts. They ask `chant __complete`
// for candidates, so they need no change when a command is added.
package completion

import (
	"embed"
	"fmt"
)

//go:embed scripts
var scripts embed.FS

// Script returns the completion script for bash, zsh or fish.
func Script(shell string) ([]byte, error) {
	script, err := scripts.ReadFile("scripts/chant." + shell)
	if err != nil {
		return nil, fmt.Errorf("no completion for %q; use bash, zsh or fish", shell)
	}
	return script, nil
}
