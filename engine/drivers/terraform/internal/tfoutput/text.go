// Package tfoutput parses and filters what Terraform prints. It runs nothing.
package tfoutput

import (
	"regexp"
	"strings"
)

func OneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// Says finds a lower-case phrase wherever Terraform wrapped it. It is for adding hints
// to a failure, not for deciding whether something failed.
func Says(text, phrase string) bool { return strings.Contains(strings.ToLower(OneLine(text)), phrase) }

// KilledCode is the least exit code of a process that a signal ended.
const KilledCode = 128

// LockID is first in the backend's own message. The lock's details that follow may be those of the refused attempt.
var LockID = regexp.MustCompile(`(?m)(?:locked:\s+ID=|lock ID:\s+"|^\s*ID:\s+)([^\s"]+)`)

// plainID matches no character that could end a code span or add a word to a command.
var plainID = regexp.MustCompile(`^[\w./:-]{1,200}$`)

// LockIDIn returns the ID of the state lock that an error names, or "".
func LockIDIn(text string) string {
	if found := LockID.FindStringSubmatch(text); found != nil && plainID.MatchString(found[1]) {
		return found[1]
	}
	return ""
}

// MissingSelection is what init says if the selected workspace is not in the backend.
const MissingSelection = "currently selected workspace"
