package alerts

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// StopPrefix starts the markers of the alerts about stopped roots in one environment and project. A sequence number
// follows, and then ROOT=REASON for each root. Both are hashed, because a name could end the HTML comment.
func StopPrefix(number int, env, projectName string) string {
	return fmt.Sprintf("%s%d:%s:%s ", stopped, number, env, projectName)
}

func rootHash(name string) string { return fmt.Sprintf("%.4x", sha256.Sum256([]byte(name))) }

func reasonHash(reason string) string { return fmt.Sprintf("%.2x", sha256.Sum256([]byte(reason))) }

type stop struct {
	marker   string
	sequence int
	reasons  map[string]string // hashes, by the hash of the root
}

func parseStop(marker, prefix string) stop {
	s := stop{marker: marker, reasons: map[string]string{}}
	for word := range strings.FieldsSeq(strings.TrimPrefix(marker, prefix)) {
		if root, reason, found := strings.Cut(word, "="); found {
			s.reasons[root] = reason
		} else if n, err := strconv.Atoi(word); err == nil {
			s.sequence = n
		}
	}
	return s
}

// newestStops returns the newest alert of each root by its hash, and the highest sequence number.
func (s Set) newestStops(prefix string) (newest map[string]stop, last int) {
	newest = map[string]stop{}
	for _, marker := range slices.Sorted(maps.Keys(s)) {
		if !strings.HasPrefix(marker, prefix) {
			continue
		}
		one := parseStop(marker, prefix)
		last = max(last, one.sequence)
		for root := range one.reasons {
			if one.sequence >= newest[root].sequence {
				newest[root] = one
			}
		}
	}
	return newest, last
}

// NextStop returns the stopped roots whose reason no open alert reports yet, and the marker for a new alert about them.
func (s Set) NextStop(prefix string, reasons map[string]string) (marker string, roots []string) {
	newest, last := s.newestStops(prefix)
	words := []string{strconv.Itoa(last + 1)}
	for _, name := range slices.Sorted(maps.Keys(reasons)) {
		root := rootHash(name)
		reason := reasonHash(reasons[name])
		if told := newest[root]; !s[told.marker] || told.reasons[root] != reason {
			words = append(words, root+"="+reason)
			roots = append(roots, name)
		}
	}
	return prefix + strings.Join(words, " ") + end, roots
}

// stopEnding resolves an alert about stopped roots once each of them has applied or has a newer alert. A retry that is
// still running resolves no alert, so that the same failure does not notify twice.
func (s Set) stopEnding(marker string, at Place) Ending {
	if at.Outcome != "" {
		return at.Outcome
	}
	applied := map[string]bool{}
	for _, name := range at.Applied {
		applied[rootHash(name)] = true
	}
	newest, _ := s.newestStops(at.Stops)
	var why Ending
	for root := range parseStop(marker, at.Stops).reasons {
		switch {
		case applied[root]:
			why = cmp.Or(why, RootsApplied)
		case newest[root].marker != marker:
			why = Replaced
		default:
			return ""
		}
	}
	return why
}
