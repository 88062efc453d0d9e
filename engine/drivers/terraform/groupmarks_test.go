//go:build e2e || soak

package terraform

import (
	"os"
	"path/filepath"
)

// marked reports whether the file that marks a begun apply exists; see marks.
func (s *site) marked() bool {
	_, err := os.Stat(filepath.Join(s.state, "mark"))
	return err == nil
}

// stateOr is the text of a member's state, "" where it has none.
func (s *site) stateOr(name string) string {
	text, _ := os.ReadFile(s.statePath(name)) // the apply may not have made it
	return string(text)
}
