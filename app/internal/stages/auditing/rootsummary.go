package auditing

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/engine/changelog"
)

// NewestChanges is how many changes a root's page lists.
const NewestChanges = 200

// rootSummary is what a root's page needs of any number of changes. Its lists are oldest first.
type rootSummary struct {
	Total  int      `json:"total"`
	Newest []Change `json:"newest"`
	// Deciding are the changes that determine which resources the root has.
	Deciding []Change `json:"deciding"`
}

func (s rootSummary) with(more []Change) rootSummary {
	newest := byTime(slices.Concat(s.Newest, more))
	next := rootSummary{Total: s.Total + len(more), Newest: newest[max(0, len(newest)-NewestChanges):]}
	candidates := byTime(slices.Concat(s.Deciding, more))
	for i, needed := range changelog.DecidingChanges(factsOf(candidates)) {
		if needed {
			next.Deciding = append(next.Deciding, candidates[i])
		}
	}
	return next
}

func byTime(changes []Change) []Change {
	slices.SortStableFunc(changes, func(a, b Change) int { return cmp.Compare(a.Timestamp, b.Timestamp) })
	return changes
}

func factsOf(changes []Change) (facts []changelog.ResourceChange) {
	for _, c := range changes {
		facts = append(facts, changelog.ResourceChange{ResourceChange: c.ResourceChange, Commit: c.Commit, Timestamp: c.Timestamp, Cause: c.Cause})
	}
	return facts
}

// newestFirst reverses a list of changes, and adds their remarks, which are not stored.
func newestFirst(oldestFirst []Change) (changes []Change) {
	for _, c := range slices.Backward(oldestFirst) {
		c.Remark = c.remark()
		changes = append(changes, c)
	}
	return changes
}

// lastCommits returns the commits of the first n runs in a list of changes.
func lastCommits(changes []Change, n int) (commits []string) {
	for _, c := range changes {
		if len(commits) < n && !slices.Contains(commits, c.Commit) {
			commits = append(commits, c.Commit)
		}
	}
	return commits
}
