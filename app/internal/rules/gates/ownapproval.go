package gates

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/util/lists"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
)

// carriedBy returns the commits that each member of a plan carries.
func (s Scope) carriedBy(doc *changeset.Document) map[string][]string {
	carried := map[string][]string{}
	for _, member := range MembersOf(doc) {
		carried[member] = s.Carried(member)
	}
	return carried
}

func (s Scope) approvedFor(commit string) bool {
	m := s.Record(commit)
	return m != nil && WhollyApproved(*m) && s.Approved(*m)
}

// WhollyApproved reports whether a merge was recorded with an approval of everything that it changed.
func WhollyApproved(m record.Merge) bool {
	return m.Approved != nil && len(m.Uncovered) == 0 && len(Unapproved(m, true)) == 0
}

// ClearAuthors lets the authors of approved merges count at a later gate. A person who wrote all that a member
// carries still does not, because nobody else would have seen the member's plan.
func ClearAuthors(merges []cover.Included, carried map[string][]string, approved func(commit string) bool) {
	barred := map[string][]string{} // by commit
	for member, commits := range carried {
		all := slices.DeleteFunc(slices.Clone(merges), func(m cover.Included) bool { return !slices.Contains(commits, m.Commit) })
		own := slices.DeleteFunc(slices.Clone(all), func(m cover.Included) bool { return !m.Changed(member) })
		if len(own) == 0 { // it changes only through other roots
			own = all
		}
		for _, m := range own {
			barred[m.Commit] = lists.Union(barred[m.Commit], commonAuthors(own))
		}
	}
	for i, m := range merges {
		if others := lists.Without(m.Authors, barred[m.Commit]); len(carried) > 0 && len(others) > 0 && approved(m.Commit) {
			merges[i].Cleared = others
		}
	}
}

func commonAuthors(merges []cover.Included) []string {
	authors := merges[0].Authors
	for _, m := range merges {
		authors = lists.Among(authors, m.Authors)
	}
	return authors
}
