// Package tfoutput parses and filters what Terraform prints. It runs nothing.
package tfoutput

import (
	"regexp"
	"strings"
)

// OneLine replaces each run of white space with one space.
func OneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// Contains reports whether text has a lower-case phrase, wherever Terraform wrapped the line. Use it to add
// advice to a failure, not to detect one.
func Contains(text, phrase string) bool {
	return strings.Contains(strings.ToLower(OneLine(text)), phrase)
}

// KilledCode is the lowest exit code of a process that a signal ended.
const KilledCode = 128

// LockID matches the ID of the held lock in Terraform's error. The first match is the right one, because later
// details may describe the refused attempt.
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
