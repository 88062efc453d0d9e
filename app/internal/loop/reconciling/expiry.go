package reconciling

import (
	"regexp"
)

var (
	pullTarget = regexp.MustCompile(`^(?:(?:note|history|state|planning|untouched|current|inherited|reviews|reviewed|objectors|ci-merged|unapplied|standings|closed|alerts|check|page):` +
		`|(?:once:)?<!-- chant-(?:(?:job-note|review|stopped|checks|unread|rerun):|(?:owners|call):pr-))(\d+)\b`)
	commitTarget = regexp.MustCompile(`^(?:status|tick|claims|parts|queue-check):`)
)

// Expires reports whether an old post may be deleted, and the pull request that it belongs to, if any.
// A note is then found by its marker, and a status is set again. Other posts say what an environment
// has already started or announced, or which of several pull requests has made a call.
func Expires(target string) (pull string, ok bool) {
	if m := pullTarget.FindStringSubmatch(target); m != nil {
		return m[1], true
	}
	return "", commitTarget.MatchString(target)
}
