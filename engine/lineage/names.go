package lineage

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/engine/record"
)

// Names says what an environment's roots were called at its earlier commits.
type Names struct {
	// renames are the merges that renamed a root, newest first.
	renames  []record.Merge
	recorded map[string]string // timestamps by commit
}

// NamesOf returns the renames in an environment, given all its merge records.
func NamesOf(merges []record.Merge) Names {
	n := Names{recorded: map[string]string{}}
	for _, m := range merges {
		n.recorded[m.Commit] = m.Timestamp
		if len(m.Renamed) > 0 {
			n.renames = append(n.renames, m)
		}
	}
	slices.SortStableFunc(n.renames, func(a, b record.Merge) int { return cmp.Compare(b.Timestamp, a.Timestamp) })
	return n
}

// In returns the name that a current root had at the time of a run.
func (n Names) In(run record.Changes, root string) string {
	at := cmp.Or(n.recorded[run.Commit], run.Timestamp)
	for _, m := range n.renames {
		if m.Commit == run.Commit || m.Timestamp < at {
			break
		}
		root = formerName(m.Renamed, root)
	}
	return root
}

func formerName(renamed map[string]string, root string) string {
	for old, name := range renamed {
		if name == root {
			return old
		}
	}
	return root
}

// Now returns the current name of a root of a run.
func (n Names) Now(run record.Changes, root string) string {
	at := cmp.Or(n.recorded[run.Commit], run.Timestamp)
	later := n.renames
	if i := slices.IndexFunc(later, func(m record.Merge) bool { return m.Commit == run.Commit || m.Timestamp < at }); i >= 0 {
		later = later[:i]
	}
	for _, m := range slices.Backward(later) {
		root = cmp.Or(m.Renamed[root], root)
	}
	return root
}

// Had is like In, but returns "" if the resulting name belonged to a different root in that run.
func (n Names) Had(run record.Changes, root string) string {
	if name := n.In(run, root); n.Now(run, name) == root {
		return name
	}
	return ""
}
