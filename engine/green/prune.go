package green

import (
	"slices"
	"time"
)

// Commit is one of a first-parent line.
type Commit struct {
	SHA string
	At  time.Time
}

// Prunable returns the green commits whose tags no decision needs, oldest first. They were committed and
// tagged before a time, and are older than every needed commit and than the two newest green ones. The
// second newest is the base of a new environment. line is newest first.
func Prunable(line []Commit, tags []Tag, needed map[string]bool, before time.Time) (commits []string) {
	shas := make([]string, len(line))
	for i, c := range line {
		shas[i] = c.SHA
	}
	isGreen, recent, kept := Count(tags, shas).Green, TaggedSince(tags, before), 0
	for _, c := range line {
		switch {
		case needed[c.SHA] || kept < 2:
			commits = nil
		case isGreen[c.SHA] && c.At.Before(before) && !recent[c.SHA]:
			commits = append(commits, c.SHA)
		}
		if isGreen[c.SHA] {
			kept++
		}
	}
	slices.Reverse(commits)
	return commits
}
