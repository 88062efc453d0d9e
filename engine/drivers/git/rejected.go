package git

import (
	"errors"
	"regexp"
	"strings"
	"unicode"
)

// maxRemoteText limits how many characters of a remote's messages are stored.
const maxRemoteText = 1500

var (
	terminalCodes = regexp.MustCompile(`\x1b\[[0-9;]*[A-Za-z]`)
	urlPassword   = regexp.MustCompile(`://[^/@\s]+@`)
	forgeToken    = regexp.MustCompile(`\b(gh[pousr]_|github_pat_|gl[a-z]{2,5}-)[\w.-]{20,}`)
	progressLine  = regexp.MustCompile(`^[A-Z][a-z]+ (deltas|objects): `)
)

// Forbidden returns the rejection in err, unless the push only lost a race.
func Forbidden(err error) (*Rejected, bool) {
	rejected, ok := errors.AsType[*Rejected](err)
	return rejected, ok && !rejected.Stale
}

// remoteLines extracts what the remote's hooks printed.
func remoteLines(stderr string) string {
	var lines []string
	for line := range strings.Lines(stderr) {
		text, remote := strings.CutPrefix(line, "remote:")
		if text = printable(text); remote && text != "" && text != "error:" && !progressLine.MatchString(text) {
			lines = append(lines, text)
		}
	}
	text := []rune(strings.Join(lines, "\n"))
	if len(text) > maxRemoteText {
		return string(text[:maxRemoteText]) + "…"
	}
	return string(text)
}

// printable removes control characters and credentials from one line.
func printable(line string) string {
	words := strings.FieldsFunc(terminalCodes.ReplaceAllString(line, ""), func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	return forgeToken.ReplaceAllString(urlPassword.ReplaceAllString(strings.Join(words, " "), "://***@"), "***")
}
