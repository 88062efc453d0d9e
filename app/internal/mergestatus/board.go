package mergestatus

// Facts is the input of Derive. A caller includes only the merges and roots that it needs.
type Facts struct {
	// Merges must also include every merge that one of them waits for in an earlier environment; see [Merge.Awaited].
	Merges []Merge
	// Stored has the entries of earlier boards, for the merges that are not in Merges.
	Stored []Entry
	Roots  []Root
}

// Entry is a merge with its standing in one place. Pull is 0 for a commit without a pull request.
type Entry struct {
	Place
	Standing

	Merge string `json:"merge"`
	Pull  int    `json:"pull,omitempty"`
}

// Board has the standing of a branch's merges and roots, in the order of [Facts].
type Board struct {
	Merges []Entry
	Roots  []RootStanding
}

// Derive returns the standing of every merge and root.
func Derive(f Facts) (b Board) {
	for _, m := range f.Merges {
		b.Merges = append(b.Merges, Entry{Place: m.Place, Merge: m.Commit, Pull: m.Pull, Standing: f.standingOf(m)})
	}
	known := indexOf(b.Merges, f.Stored)
	for _, r := range f.Roots {
		b.Roots = append(b.Roots, r.standing(known))
	}
	return b
}

// index has entries by place.
type index map[Place][]Entry

func indexOf(lists ...[]Entry) index {
	all := index{}
	for _, entries := range lists {
		for _, e := range entries {
			all[e.Place] = append(all[e.Place], e)
		}
	}
	return all
}

// find returns the first entry of a place that passes a test.
func (all index) find(at Place, passes func(Entry) bool) (Entry, bool) {
	for _, e := range all[at] {
		if passes(e) {
			return e, true
		}
	}
	return Entry{}, false
}
