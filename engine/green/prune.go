package green

import (
	"slices"
	"time"
)

// Commit is a commit on a branch's first-parent history.
type Commit struct {
	SHA string
	At  time.Time
}

// Prunable returns the green commits whose tags can be deleted, oldest first. They were committed and tagged before the
// given time, and are older than every needed commit and than the two newest green ones. The second newest is kept
// because a new environment starts from it. line is newest first.
func Prunable(line []Commit, tags []Tag, needed map[string]bool, before time.Time) (commits []string) {
	shas := make([]string, len(line))
	for i, c := range line {
		shas[i] = c.SHA
	}
	isGreen := Count(tags, shas).Green
	recent := TaggedSince(tags, before)
	kept := 0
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
