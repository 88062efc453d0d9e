package cli

import (
	"path/filepath"
	"strings"
)

// process is the working directory and the environment variables of a command. Its methods read what those
// say, such as the CI job and the tokens, and use the files that they name.
type process struct {
	dir     string
	environ []string
}

// env reads one variable; unset and empty are the same.
func (proc process) env(name string) string {
	value := ""
	for _, pair := range proc.environ {
		if k, v, ok := strings.Cut(pair, "="); ok && k == name {
			value = v
		}
	}
	return value
}

// path makes a path of the command line absolute.
func (proc process) path(p string) string {
	if filepath.IsAbs(p) {
		return filepath.Clean(p)
	}
	return filepath.Join(proc.dir, p)
}
