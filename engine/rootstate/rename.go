package rootstate

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/record"
)

// WithNewNames returns copies of merges, newest first, in which each root has the name that later merges and then
// pending gave it. So a rename does not hide a root's unapplied merges. A root keeps its name in a merge that it has
// applied under that name.
//
// The copies only tell which roots a merge concerns. Approvals must be checked with the stored records.
func WithNewNames(merges []record.Merge, pending map[string]string, applied func(root, commit string) bool) []record.Merge {
	merges = slices.Clone(merges)
	present := Renames{}
	maps.Copy(present, pending)
	for i, m := range merges {
		if len(present) > 0 {
			merges[i] = renamed(m, func(root string) string {
				if applied(root, m.Commit) {
					return root
				}
				return present.Of(root)
			})
		}
		present.AddEarlier(m)
	}
	return merges
}

// FormerName returns the name that a root had before a merge that it has yet to apply, or "".
func (r Range) FormerName(root string) (name string, by record.Merge) {
	for _, m := range r.Merges {
		for old, now := range m.Renamed {
			if now == root && !r.HasApplied(root, m.Commit) {
				return old, m
			}
		}
	}
	return "", by
}

// Renames has the present names of the roots that were called something else. It grows in a walk from the newest
// merge to the oldest.
type Renames map[string]string

// Of returns the present name of a root.
func (r Renames) Of(root string) string { return cmp.Or(r[root], root) }

// AddEarlier adds the renames of the next older merge.
func (r Renames) AddEarlier(m record.Merge) {
	if len(m.Renamed) == 0 {
		return
	}
	later := maps.Clone(r)
	for old, name := range m.Renamed {
		r[old] = later.Of(name)
	}
}

func renamed(m record.Merge, name func(string) string) record.Merge {
	m.Changed = renameAll(m.Changed, name)
	m.Reviewed = renameAll(m.Reviewed, name)
	m.Sources = renameKeys(m.Sources, name)
	m.ApprovedSources = renameKeys(m.ApprovedSources, name)
	m.SameCode = renameKeys(m.SameCode, name)
	m.Readers = renameAll(m.Readers, name)
	m.Feeds = renameAll(m.Feeds, name)
	m.Previews = renameAll(m.Previews, name)
	m.Reverts = renameKeys(m.Reverts, name)
	m.Adopted = renameKeys(m.Adopted, name)
	m.OwnedInputs = renameKeys(m.OwnedInputs, name)
	if m.Own != nil {
		m.Own = renameKeys(m.Own, name)
	}
	return m
}

func renameAll(roots []string, name func(string) string) (names []string) {
	for _, root := range roots {
		names = append(names, name(root))
	}
	return names
}

func renameKeys[V string | []string | record.SameCode | map[string]string | []record.IdleMerge](byRoot map[string]V, name func(string) string) map[string]V {
	byName := make(map[string]V, len(byRoot))
	for root, v := range byRoot {
		byName[name(root)] = v
	}
	return byName
}
