package rootstate

import (
	"slices"

	"github.com/chant-bot/chant/engine/record"
)

// Span is a Range with the records of its merges.
type Span struct {
	Range

	// Records are newest first, and as they are stored. Range.Merges has copies with the present names of roots.
	Records []record.Merge
	// Idle has, by root, the merges that gave it an empty plan, so that their code has not run yet.
	Idle map[string]record.Idle
	// Unrecorded are the commits that a pull request's plan includes, and whose records are still to be written.
	Unrecorded []record.Merge
}

// WithMerges returns a span that has the merges at some commits, which are newest first. A commit may lack a record.
func (s Span) WithMerges(commits []string, records []record.Merge) Span {
	byCommit := make(map[string]record.Merge, len(records))
	for _, m := range records {
		byCommit[m.Commit] = m
	}
	s.Records = nil
	var merges []record.Merge
	for _, commit := range commits {
		m, recorded := byCommit[commit]
		if recorded {
			s.Records = append(s.Records, m)
		} else {
			m.Commit = commit
		}
		merges = append(merges, m)
	}
	s.Merges = WithNewNames(merges, nil, s.HasApplied)
	return s
}

// MergeCommits returns the commits of Merges.
func (s Span) MergeCommits() (commits []string) {
	for _, m := range s.Merges {
		commits = append(commits, m.Commit)
	}
	return commits
}

// From returns the span without the merges that are newer than s.Merges[position]. Roots get the names that they had then.
func (s Span) From(position int) Span { return s.WithMerges(s.MergeCommits()[position:], s.Records) }

// Position returns the index of a commit in s.Merges, which is newest first, or -1.
func (s Span) Position(commit string) int { return indexOfMerge(s.Merges, commit) }

// Record returns the stored record of a merge, or nil.
func (s Span) Record(commit string) *record.Merge {
	if i := indexOfMerge(s.Records, commit); i >= 0 {
		return &s.Records[i]
	}
	return nil
}

func indexOfMerge(merges []record.Merge, commit string) int {
	return slices.IndexFunc(merges, func(m record.Merge) bool { return m.Commit == commit })
}

// ReliedOn returns the merges whose revocation stops an apply of some roots: the unapplied ones, and the approved ones
// whose code has not run because their plans were empty.
func (s Span) ReliedOn(roots []string) []record.Merge {
	effective := s.Effective(roots...)
	merges := slices.DeleteFunc(slices.Clone(s.Merges), func(m record.Merge) bool { return !slices.Contains(effective, m.Commit) })
	for _, root := range roots {
		for _, m := range s.Idle[root].Merges {
			if !m.Unreviewed {
				merges = append(merges, asMerge(m))
			}
		}
	}
	return merges
}
