package planning

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/source/tfscan"
)

// stateIndex spares comparing every remote state read with every root.
type stateIndex struct {
	all, unresolved []string
	resolved        map[tfscan.Location][]string
}

// indexStates indexes some roots, which are sorted.
func (s *scanned) indexStates(roots []string) stateIndex {
	x := stateIndex{all: roots, resolved: map[tfscan.Location][]string{}}
	for _, root := range roots {
		if scan := s.roots[root]; scan != nil && scan.State.Resolved() {
			key := scan.State.InAnyStore()
			x.resolved[key] = append(x.resolved[key], root)
		} else {
			x.unresolved = append(x.unresolved, root)
		}
	}
	return x
}

// candidates includes every root whose state may be at a location. It is sorted.
func (x stateIndex) candidates(at tfscan.Location) []string {
	if !at.Resolved() {
		return x.all
	}
	roots := slices.Concat(x.resolved[at.InAnyStore()], x.unresolved)
	slices.Sort(roots)
	return roots
}
