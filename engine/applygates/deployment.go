package applygates

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/record"
)

// Deployment has the merges whose authors must not approve a release, a fan-out, a manual run or an Op alone. The
// review rule needs it, because those runs have no pull request.
type Deployment struct {
	// Carried has, by root, the merges that the deployment adds or undoes.
	Carried map[string][]record.Merge
	// Head is the deployed commit. Its authors are excluded if Carried has no merge.
	Head record.Merge
	// Approved are the merges that the deployment adds, and whose own approval is valid.
	Approved []record.Merge
	// Unreviewed are the deployed merges whose code nobody approved, because their plans were empty.
	Unreviewed []cover.Included
	// Unknown says why the authors are not known, and what to do. No gate opens then.
	Unknown string
}

// Rule returns the review rule of a gate for the given roots, or for all if none is given. It excludes the same authors
// as [Scope.RootsRule].
func (d Deployment) Rule(roots ...string) *gate.ReviewRule {
	if len(roots) == 0 {
		roots = slices.Sorted(maps.Keys(d.Carried))
	}
	var s Scope
	carried := map[string][]string{}
	seen := map[string]bool{}
	for _, root := range roots {
		for _, m := range d.Carried[root] {
			if !seen[m.Commit] {
				s.Merges = append(s.Merges, m)
			}
			seen[m.Commit] = true
			carried[root] = append(carried[root], m.Commit)
		}
	}
	if len(s.Merges) == 0 {
		s.Merges = []record.Merge{d.Head}
	}
	rule := s.RootsRule(nil)
	ClearAuthors(rule.Merges, carried, nil, d.isApproved)
	for _, m := range d.Unreviewed {
		if slices.ContainsFunc(roots, m.Changed) {
			rule.Unreviewed = append(rule.Unreviewed, m)
		}
	}
	return rule
}

func (d Deployment) isApproved(commit string) bool {
	return slices.ContainsFunc(d.Approved, func(m record.Merge) bool { return m.Commit == commit })
}
