package rootstate

import (
	"slices"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
)

// Cancels reports whether a commit is a merge that was reverted exactly, or is that revert, and a root has run
// neither. The pair then has no effect on the root.
func (r Range) Cancels(commit, root string) bool {
	if i := indexOfMerge(r.Merges, commit); i >= 0 && slices.Contains(r.Merges[i].Feeds, root) {
		m := r.Merges[i]
		upstream := lists.Without(m.Changed, []string{root})
		if known, found := r.Upstream[root]; found {
			upstream = lists.Among(upstream, known)
		}
		if slices.ContainsFunc(upstream, func(name string) bool { return !r.cancelsEdits(commit, name) }) {
			return false
		}
		if !slices.Contains(m.Changed, root) {
			return len(upstream) > 0
		}
	}
	return r.cancelsEdits(commit, root)
}

// cancelsEdits is like Cancels, but considers only the edits to the root's own inputs.
func (r Range) cancelsEdits(commit, root string) bool {
	return slices.ContainsFunc(r.Merges, func(revert record.Merge) bool {
		reverted := revert.Reverts[root]
		inPair := commit == reverted || commit == revert.Commit
		if reverted == "" || !inPair {
			return false
		}
		from := slices.Index(r.Commits, reverted)
		started := slices.Index(r.Commits, r.StartedAt(root))
		halfApplied := started <= from && started > slices.Index(r.Commits, revert.Commit)
		return from >= 0 && !halfApplied && !r.HasApplied(root, reverted) && !r.adopts(reverted, root)
	})
}

// IsReverted reports whether a merge has undone exactly what a commit did to the inputs that a root had then.
func (r Range) IsReverted(commit, root string) bool {
	return slices.ContainsFunc(r.Merges, func(revert record.Merge) bool { return revert.Reverts[root] == commit })
}

// adopts reports whether a root begins to use a file that a commit edited. A revert of the commit was not checked
// against that file.
func (r Range) adopts(commit, root string) bool {
	return slices.ContainsFunc(r.Merges, func(m record.Merge) bool { return indexOfIdle(m.Adopted[root], commit) >= 0 })
}

// Revertible returns the merges of NotRun that are neither reverted nor reverts.
func (r Range) Revertible(root string, passed record.Idle) []record.Merge {
	return slices.DeleteFunc(r.NotRun(root, passed), func(m record.Merge) bool {
		return m.Base == "" || m.Reverts[root] != "" || r.IsReverted(m.Commit, root)
	})
}

// Cancelled reports whether nothing of a merge can reach a root, not even through an upstream root. For the
// root "", it reports whether nothing of the merge is left at all.
func (r Range) Cancelled(m record.Merge, root string) bool {
	changed := m.Changed
	if slices.Contains(changed, root) {
		changed = lists.Among(changed, append([]string{root}, r.Upstream[root]...))
	}
	return len(changed) > 0 && !slices.ContainsFunc(changed, func(name string) bool { return !r.Cancels(m.Commit, name) })
}

// Effective is Carried without the reverted merges and their reverts. It keeps them for a root that has no other
// unapplied merge, because they are then the only known cause of its changes.
func (r Range) Effective(roots ...string) []string {
	carried := r.Carried(roots...)
	if !r.hasReverts() {
		return carried
	}
	var left []string
	for _, root := range roots {
		own := slices.DeleteFunc(r.Carried(root), func(commit string) bool { return r.Cancelled(r.Merges[indexOfMerge(r.Merges, commit)], root) })
		if len(own) == 0 {
			own = r.Carried(root)
		}
		left = lists.Union(left, own)
	}
	return lists.Among(carried, left)
}

func (r Range) hasReverts() bool {
	return slices.ContainsFunc(r.Merges, func(m record.Merge) bool { return len(m.Reverts) > 0 })
}
