// Package align finds what two sequences have in common.
package align

import (
	"slices"
	"sort"
)

// Match has the indexes of two equal items.
type Match struct{ Old, New int }

const (
	maxCells = 1 << 16 // of the table that finds the best result
	maxDepth = 4       // of the search between the matches of longer sequences
)

// Common returns equal items that have the same order in both sequences. For short sequences it finds
// as many as possible. For long ones it takes O(n log n) time, and may miss repeated items.
func Common[T comparable](before, after []T) []Match {
	s := search[T]{before: before, after: after}
	s.between(Match{}, Match{len(before), len(after)}, 0)
	return s.found
}

type search[T comparable] struct {
	before, after []T
	found         []Match
}

// between adds the matches from start up to, but not including, end.
func (s *search[T]) between(start, end Match, depth int) {
	for start.Old < end.Old && start.New < end.New && s.before[start.Old] == s.after[start.New] {
		s.found = append(s.found, start)
		start = start.plus(1, 1)
	}
	tail := end
	for start.Old < tail.Old && start.New < tail.New && s.before[tail.Old-1] == s.after[tail.New-1] {
		tail = tail.plus(-1, -1)
	}
	before, after := s.before[start.Old:tail.Old], s.after[start.New:tail.New]
	switch {
	case len(before)*len(after) <= maxCells:
		for _, m := range longest(before, after) {
			s.found = append(s.found, start.plus(m.Old, m.New))
		}
	case depth < maxDepth:
		next := start
		for _, m := range increasing(candidates(before, after)) {
			anchor := start.plus(m.Old, m.New)
			s.between(next, anchor, depth+1)
			s.found = append(s.found, anchor)
			next = anchor.plus(1, 1)
		}
		s.between(next, tail, depth+1)
	}
	for ; tail != end; tail = tail.plus(1, 1) {
		s.found = append(s.found, tail)
	}
}

func (m Match) plus(i, j int) Match { return Match{m.Old + i, m.New + j} }

// longest returns a longest common subsequence.
func longest[T comparable](a, b []T) []Match {
	if len(a) == 0 || len(b) == 0 {
		return nil
	}
	width := len(b) + 1
	common := make([]int32, (len(a)+1)*width) // its length for a[i:] and b[j:]
	for i := range slices.Backward(a) {
		for j := range slices.Backward(b) {
			at := i*width + j
			if a[i] == b[j] {
				common[at] = common[at+width+1] + 1
			} else {
				common[at] = max(common[at+width], common[at+1])
			}
		}
	}
	var found []Match
	for m := (Match{}); m.Old < len(a) && m.New < len(b); {
		switch at := m.Old*width + m.New; {
		case a[m.Old] == b[m.New]:
			found = append(found, m)
			m = m.plus(1, 1)
		case common[at+width] >= common[at+1]:
			m.Old++
		default:
			m.New++
		}
	}
	return found
}

// candidates matches the nth occurrence of each item in a with its nth in b. It prefers the items that
// occur once in a, because one added closing brace shifts the count of all later ones.
func candidates[T comparable](a, b []T) []Match {
	places := make(map[T][]int, len(a))
	for i, item := range a {
		places[item] = append(places[item], i)
	}
	used := make(map[T]int, len(b))
	var unique, repeated []Match
	for j, item := range b {
		at, n := places[item], used[item]
		used[item]++
		switch {
		case n >= len(at):
		case len(at) == 1:
			unique = append(unique, Match{at[0], j})
		default:
			repeated = append(repeated, Match{at[n], j})
		}
	}
	if len(unique) > 0 {
		return unique
	}
	return repeated
}

// increasing returns a longest subsequence whose old indexes increase.
func increasing(all []Match) []Match {
	var ends []int // for each length, the match with the lowest old index that ends such a subsequence
	previous := make([]int, len(all))
	for i, m := range all {
		n := sort.Search(len(ends), func(n int) bool { return all[ends[n]].Old > m.Old })
		if n > 0 {
			previous[i] = ends[n-1]
		}
		if n == len(ends) {
			ends = append(ends, 0)
		}
		ends[n] = i
	}
	if len(ends) == 0 {
		return nil
	}
	found := make([]Match, len(ends))
	i := ends[len(ends)-1]
	for n := range slices.Backward(found) {
		found[n] = all[i]
		i = previous[i]
	}
	return found
}
