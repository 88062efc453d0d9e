// Package alerts decides when an alert is resolved. An alert is a comment that chant posts on a pull request about a
// failure or a wait. The package does no I/O.
//
// An alert is identified by its marker, the hidden first line of its comment. Markers hold all the state, so hosts
// without a database agree with each other. A place is one environment of one workspace project.
package alerts

import (
	"slices"
	"strings"
)

const (
	start       = "<!-- chant-"
	end         = " -->"
	resolvedEnd = " resolved -->"
)

// The prefixes of the markers of those alerts that depend on the state of a pull request.
const (
	stopped   = start + "stopped:"
	checks    = start + "checks:"
	approver  = start + "call:"
	owners    = start + "owners:"
	unread    = start + "unread:"
	postponed = start + "postponed "
)

func kindOf(marker string) string {
	for _, kind := range []string{stopped, checks, approver, owners, unread, postponed} {
		if strings.HasPrefix(marker, kind) {
			return kind
		}
	}
	return ""
}

// IsAlert reports whether a comment is one of the alerts that Set.Ended can resolve.
func IsAlert(body string) bool { return kindOf(body) != "" }

// Parse returns the marker that a comment was posted with, and whether the comment is still open.
func Parse(body string) (marker string, open bool) {
	line, _, _ := strings.Cut(body, "\n")
	line = strings.TrimSpace(line)
	if rest, resolved := strings.CutSuffix(line, resolvedEnd); resolved {
		return rest + end, false
	}
	return line, true
}

// Resolved returns the marker of a resolved comment. A search for the original no longer finds it,
// so a problem that returns gets a new comment.
func Resolved(marker string) string { return strings.TrimSuffix(marker, end) + resolvedEnd }

// Set has the markers of a pull request's alerts. The value is true while one is open.
type Set map[string]bool

// Ending is the Markdown that says why an alert no longer needs anyone.
type Ending string

// The endings.
const (
	Applied      Ending = "**Resolved:** the apply has finished."
	RootsApplied Ending = "**Resolved:** the roots in this comment have applied. See the note for the others."
	Superseded   Ending = "**Resolved:** a later merge replaced this change."
	NotApplied   Ending = "**Outdated:** chant no longer tries to apply this. See the note."
	Replaced     Ending = "**Outdated:** a later comment has the current state."
	ChecksEnded  Ending = "**Resolved:** this change no longer waits for checks."
	NotAsked     Ending = "**Resolved:** this approval was given, or is no longer needed."
	NotOpen      Ending = "**Outdated:** this pull request is no longer open."
	NotHeld      Ending = "**Resolved:** applies no longer wait for chant to read this."
	Handled      Ending = "**Resolved:** chant has now processed it."
)

// Pull is the state of a pull request. A CI job knows only its own environment and project, and leaves the rest zero.
type Pull struct {
	Places []Place
	// Planned reports that the pull request is open and its plans succeeded, and Closed that it is closed or merged.
	Planned, Closed bool
	// PastChecks reports that the merge no longer waits for CI checks: an apply includes it in each of the Places that
	// has not finished.
	PastChecks bool
	// Finished reports that the pull request is merged, and that nothing more will happen in any of its Places.
	Finished bool
	// Current has the markers of the alerts that are still true: about approvals that the pull request waits for, and
	// about unread comments that block applies.
	Current []string
}

// Place is the state of a merged pull request in one environment and project.
type Place struct {
	// Stops is the [StopPrefix] of this environment and project, and Lease is the key of its lease.
	Stops, Lease string
	// Outcome says how the merge ended in this environment and project. It is "" while more can still happen.
	Outcome Ending
	// Applied are the roots that have applied.
	Applied []string
}

// Ended returns the open alerts that no longer need anyone, by marker.
func (s Set) Ended(p Pull) map[string]Ending {
	ended := map[string]Ending{}
	for marker, open := range s {
		if !open || slices.Contains(p.Current, marker) {
			continue
		}
		if why := s.ending(marker, p); why != "" {
			ended[marker] = why
		}
	}
	return ended
}

func (s Set) ending(marker string, p Pull) Ending {
	for _, at := range p.Places {
		switch {
		case strings.HasPrefix(marker, at.Stops):
			return s.stopEnding(marker, at)
		case strings.HasPrefix(marker, postponed+at.Lease+" "):
			return at.Outcome
		}
	}
	kind := kindOf(marker)
	isCall := kind == approver || kind == owners
	// An alert from an earlier release may ask for an approval at a gate after the merge, so check which gate it is about.
	beforeMerge := isCall && strings.HasPrefix(marker, kind+"pr-")
	switch {
	case beforeMerge && p.Closed:
		return NotOpen
	case beforeMerge && p.Planned, isCall && p.Finished:
		return NotAsked
	case kind == checks && p.PastChecks:
		return ChecksEnded
	case kind == unread && p.Finished:
		return NotHeld
	case kind == stopped && p.Finished: // its environment was removed or renamed
		return NotApplied
	}
	return ""
}
