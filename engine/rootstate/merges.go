package rootstate

import (
	"fmt"
	"slices"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// Concern says how closely a merge concerns a root.
type Concern int

// The concerns, in ascending order.
const (
	Unconcerned Concern = iota
	Possible            // the record does not say which roots the merge changed
	Indirect            // the merge changed a root that this one depends on, or its approved plan had this one
	Direct              // the merge changed the root's inputs
)

// Concerns says how closely a merge concerns a root that depends on or reads the upstream roots.
func Concerns(m record.Merge, root string, upstream []string) Concern {
	changed := func(name string) bool { return slices.Contains(m.Changed, name) }
	switch {
	case changed(root):
		return Direct
	case m.Sources[root] != "" || slices.ContainsFunc(upstream, changed):
		return Indirect
	case !namesRoots(m):
		return Possible
	}
	return Unconcerned
}

// Readers returns the roots that a merge changes through an output, whether or not its plan knew the value.
func Readers(m record.Merge) []string { return lists.Union(slices.Clone(m.Readers), m.Feeds) }

// namesRoots reports whether a record lists every root that its merge changed.
func namesRoots(m record.Merge) bool { return len(m.Changed) > 0 || m.Status == string(report.Nothing) }

// MergeName returns the number of a merge's pull request, such as #20, or else its short commit.
func MergeName(m record.Merge) string {
	if m.PR != nil {
		return fmt.Sprintf("#%d", *m.PR)
	}
	return project.Short(m.Commit)
}

// Range is the commits that an apply includes, and how far each root had got before it.
type Range struct {
	// Commits has every commit since the base, newest first.
	Commits []string
	// Merges are those of Commits that some root may still need. One without a record has only its Commit.
	Merges []record.Merge
	// Ahead has the roots that have applied one of Commits.
	Ahead map[string]string
	// Upstream has the roots that each root depends on or reads.
	Upstream map[string][]string
	// Unfinished is the commit of the previous attempt, if that did not record how each root ended.
	Unfinished string
	Holds      record.Holds
}

// HasApplied reports whether a root has applied a commit of the range, or a newer one.
func (r Range) HasApplied(root, commit string) bool {
	return record.Roots{Ahead: r.Ahead}.Has(root, commit, r.Commits)
}

// StartedAt returns the newest commit at which a root's apply may have started without finishing, or "".
func (r Range) StartedAt(root string) string {
	if r.Unfinished != "" {
		return r.Unfinished
	}
	return r.Holds.Stopped[root].Started
}

// concerns is like Concerns, but returns Unconcerned if the root has already applied the merge.
func (r Range) concerns(m record.Merge, root string) Concern {
	if r.HasApplied(root, m.Commit) {
		return Unconcerned
	}
	return Concerns(m, root, r.Upstream[root])
}

// Carries reports whether any of the roots has yet to apply a merge that may concern it.
func (r Range) Carries(m record.Merge, roots ...string) bool {
	return slices.ContainsFunc(roots, func(root string) bool { return r.concerns(m, root) > Unconcerned })
}

// Carried returns the commits that may concern one of the roots and that this root has yet to apply, newest first.
func (r Range) Carried(roots ...string) (commits []string) {
	for _, m := range r.Merges {
		if r.Carries(m, roots...) {
			commits = append(commits, m.Commit)
		}
	}
	return commits
}

// Affects is like Carries, but ignores a merge that changed only upstream roots and never ran in them, as after a
// revert. changes reports whether the apply's plan changes a root.
func (r Range) Affects(m record.Merge, root string, changes func(root string) bool) bool {
	ran := func(name string) bool {
		return name == root || changes(name) || r.HasApplied(name, m.Commit) || r.StartedAt(name) != ""
	}
	return r.Carries(m, root) && (!namesRoots(m) || slices.ContainsFunc(m.Changed, ran))
}

// Pulls returns the pull requests that concern a root most closely. The root "" is the apply as a
// whole, which every merge with a plan concerns.
func (r Range) Pulls(root string) (numbers []int) {
	closest := Possible
	if root == "" {
		closest = Unconcerned
	}
	for _, m := range r.Merges {
		c := r.concerns(m, root)
		if m.Status == "" || m.Status == string(report.Nothing) || c < closest {
			continue
		}
		if c > closest {
			closest = c
			numbers = nil
		}
		if m.PR != nil {
			numbers = append(numbers, *m.PR)
		}
	}
	return numbers
}
