// Package lineage works out which merge each planned change comes from, what revoked or applied that merge, and what
// a root was called before. It does no I/O.
//
// A plan shows the changes of all merges that have not been applied yet, not only those of its own pull request. So
// each merge record lists the changes that are the merge's own, and the rest are inherited.
//
// It uses these terms:
//
//   - A part is one resource's change in a root, or a whole root. Its effect is the action and a hash of the new values.
//   - A reader is a root that reads an output of another root, its upstream.
//   - The mainline is the sequence of commits that a branch has pointed to.
//   - A landing is one step along the mainline: a merge, which may have several commits, or a pushed commit.
package lineage

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Authors returns the merges that a change in an apply is from, newest first.
func Authors(r rootstate.Range, part Part) []record.Merge {
	if from := Join(Listing(r, part), unlisted(r, part.Root)); len(from) > 0 {
		return from
	}
	if from := throughOutputs(r, part); len(from) > 0 {
		return from
	}
	return Closest(r, part.Root)
}

// Causes returns the unapplied merges whose effect on a root was unknown when they were planned, because it reads
// an output that they change. No approval of such a merge covers that effect.
func Causes(r rootstate.Range, root string) []record.Merge {
	return slices.DeleteFunc(unapplied(r, root), func(m record.Merge) bool {
		changed := lists.Without(m.Changed, []string{root})
		if upstream, known := r.Upstream[root]; known {
			changed = lists.Among(changed, upstream)
		}
		return len(changed) == 0 || !slices.Contains(m.Readers, root)
	})
}

// throughOutputs returns the merges that may have caused, through an upstream output, a change that no record lists. A
// merge that edited the root counts too if its own plan of that root was incomplete.
func throughOutputs(r rootstate.Range, part Part) []record.Merge {
	causes := Causes(r, part.Root)
	if len(causes) == 0 || part.Name == "" || len(undoing(r, part)) > 0 {
		return nil
	}
	return slices.DeleteFunc(unapplied(r, part.Root), func(m record.Merge) bool {
		editedUnseen := slices.Contains(m.Changed, part.Root) && slices.Contains(m.Readers, part.Root)
		return !Includes(causes, m) && !editedUnseen
	})
}

// Readers returns the roots whose changes a plan cannot show, because they read an output that is not known yet. doc may
// be nil. See [record.Merge.Readers].
func Readers(doc *changeset.Document) (roots []string) {
	for _, m := range cmp.Or(doc, &changeset.Document{}).Members {
		if m.ReadsUnknown() || m.Provisional {
			roots = append(roots, m.Member)
		}
	}
	return roots
}

// Feeds returns the roots that were planned with the new, unapplied value of an upstream output. See [record.Merge.Feeds].
func Feeds(plan cover.Side) (roots []string) {
	for _, root := range slices.Sorted(maps.Keys(plan.Evidence)) {
		if e := plan.Evidence[root]; e != nil && len(e.Overlay) > 0 {
			roots = append(roots, root)
		}
	}
	return roots
}

// Previews returns the roots that were planned with stand-ins. See [record.Merge.Previews].
func Previews(plan cover.Side) []string {
	return slices.DeleteFunc(Feeds(plan), func(root string) bool { return plan.Evidence[root].Preview == nil })
}

// Previewing returns the unapplied merges whose plans previewed a root. Like [Causes], they may change it in a way that
// their approvers did not see.
func Previewing(r rootstate.Range, root string) []record.Merge {
	return slices.DeleteFunc(unapplied(r, root), func(m record.Merge) bool { return !slices.Contains(m.Previews, root) })
}

// Pulls returns the pull requests that a change is from, oldest first. listed is false if none is found, or if a merge
// of the root has a record without a list of changes, so that the answer may be incomplete.
func Pulls(r rootstate.Range, part Part) (numbers []int, listed bool) {
	from := Listing(r, part)
	if len(from) == 0 {
		from = throughOutputs(r, part)
	}
	for _, m := range slices.Backward(from) {
		if m.PR != nil {
			numbers = append(numbers, *m.PR)
		}
	}
	return numbers, len(from) > 0 && len(unlisted(r, part.Root)) == 0
}

func unapplied(r rootstate.Range, root string) []record.Merge {
	return slices.DeleteFunc(slices.Clone(r.Merges), func(m record.Merge) bool { return r.HasApplied(root, m.Commit) })
}

// Listing returns the unapplied merges whose records list a change, back to the last one that undid it. If a merge
// restored the values of an earlier one, those between them are left out.
func Listing(r rootstate.Range, part Part) []record.Merge {
	from := listing(r, part)
	current, deposed := currentOf(part)
	if len(from) > 0 || !deposed {
		return from
	}
	// If a create_before_destroy replacement fails, it leaves the old object deposed. Credit that to the replacement.
	from = listing(r, current)
	for i, m := range slices.Backward(from) {
		if strings.HasPrefix(m.Own[part.Root][current.Name], string(changeset.Replace)) {
			return from[i : i+1]
		}
	}
	return nil
}

// currentOf returns the part for the current object of a resource, and whether part is for a deposed one.
func currentOf(part Part) (_ Part, deposed bool) {
	address, _, deposed := strings.Cut(part.Name, " (deposed ")
	return Part{Root: part.Root, Name: address}, deposed
}

func listing(r rootstate.Range, part Part) (from []record.Merge) {
	for _, m := range r.Merges {
		effect, listed := m.Own[part.Root][part.Name]
		switch same := slices.IndexFunc(from, func(newer record.Merge) bool { return newer.Own[part.Root][part.Name] == effect }); {
		case !listed || r.HasApplied(part.Root, m.Commit):
		case effect == record.Undone, len(from) > 0 && takesBack(from[len(from)-1].Own[part.Root][part.Name], effect):
			return from
		case same >= 0 && same == len(from)-1: // the newer merge only repeats m's change
			from[same] = m
		case same >= 0:
			from = append(from[:same+1], m)
		default:
			from = append(from, m)
		}
	}
	return from
}

// takesBack reports whether effect destroys an object that the earlier effect was to create or keep.
func takesBack(effect, earlier string) bool {
	return strings.HasPrefix(effect, string(changeset.Delete)) && !strings.HasPrefix(earlier, string(changeset.Delete))
}

// unlisted returns the unapplied merges that changed a root, and whose records list no changes.
func unlisted(r rootstate.Range, root string) []record.Merge {
	var from []record.Merge
	for _, m := range r.Merges {
		if m.Own == nil && slices.Contains(m.Changed, root) && !r.HasApplied(root, m.Commit) {
			from = append(from, m)
		}
	}
	return from
}

// Closest returns the unapplied merges that affect a root most directly.
func Closest(r rootstate.Range, root string) (from []record.Merge) {
	best := rootstate.Possible
	for _, m := range unapplied(r, root) {
		c := rootstate.Concerns(m, root, r.Upstream[root])
		if len(m.Own[root]) > 0 { // also for a removed root, which has no changed inputs
			c = rootstate.Direct
		}
		if c > best {
			best = c
			from = nil
		}
		if c == best {
			from = append(from, m)
		}
	}
	return from
}

// Join returns merges with those of more appended that it lacks.
func Join(merges, more []record.Merge) []record.Merge {
	for _, m := range more {
		if !Includes(merges, m) {
			merges = append(slices.Clip(merges), m)
		}
	}
	return merges
}

// Includes reports whether merges has one with m's commit.
func Includes(merges []record.Merge, m record.Merge) bool {
	return slices.ContainsFunc(merges, func(other record.Merge) bool { return other.Commit == m.Commit })
}
