package reconciling

import (
	"regexp"
)

var (
	pullTarget = regexp.MustCompile(`^(?:(?:note|history|state|planning|untouched|current|inherited|reviews|reviewed|objectors|ci-merged|unapplied|standings|closed|alerts|check|page):` +
		`|(?:once:)?<!-- chant-(?:(?:job-note|review|stopped|checks|unread|rerun):|(?:owners|call):pr-))(\d+)\b`)
	commitTarget = regexp.MustCompile(`^(?:status|tick|claims|parts|queue-check):`)
)

// Expires reports whether an old stored value may be deleted, and the pull request that it belongs to, if any. Those about
// notes and statuses can be read from the forge again. The others must stay, because they prevent a repeated job,
// notification or mention.
func Expires(target string) (pull string, ok bool) {
	if m := pullTarget.FindStringSubmatch(target); m != nil {
		return m[1], true
	}
	return "", commitTarget.MatchString(target)
}
