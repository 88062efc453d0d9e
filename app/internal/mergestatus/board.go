package mergestatus

// Facts is the input of Derive. A caller includes only the merges and roots that it needs.
type Facts struct {
	// Merges must include the merges that these wait for in earlier environments, too. See [Merge.Awaited].
	Merges []Merge
	// Stored has the results of earlier calls of Derive, for the merges that are not in Merges.
	Stored []Entry
	Roots  []Root
}

// Entry is the state of one merge in one environment and project. Pull is 0 for a commit without a pull request.
type Entry struct {
	Place
	Standing

	Merge string `json:"merge"`
	Pull  int    `json:"pull,omitempty"`
}

// Board is the result of Derive: the state of a branch's merges and roots, in the same order as in [Facts].
type Board struct {
	Merges []Entry
	Roots  []RootStanding
}

// Derive returns the state of every merge and root, with the reason why it waits.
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

// index has entries by environment and project.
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

// find returns the first entry of an environment and project for which passes returns true.
func (all index) find(at Place, passes func(Entry) bool) (Entry, bool) {
	for _, e := range all[at] {
		if passes(e) {
			return e, true
		}
	}
	return Entry{}, false
}
