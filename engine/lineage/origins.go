package lineage

import (
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
)

// Origins are the merges that an apply includes, newest first.
type Origins []Origin

// Origin is a merge with its approved plan.
type Origin struct {
	record.Merge

	// entries are the changes of its approved plan, or nil if that is not known.
	entries map[resourceKey]changeset.Entry
}

type resourceKey struct{ member, address string }

// OriginOf returns a merge with the changes of its approved plan, which is nil if it is not known.
func OriginOf(m record.Merge, approved *changeset.Document) Origin {
	o := Origin{Merge: m}
	if approved == nil {
		return o
	}
	o.entries = map[resourceKey]changeset.Entry{}
	for _, e := range approved.Entries {
		if Changing(e) {
			o.entries[resourceKey{e.Member, e.Address}] = e
		}
	}
	return o
}

// Only returns the origins whose merges pass a test.
func (all Origins) Only(passes func(record.Merge) bool) Origins {
	return slices.DeleteFunc(slices.Clone(all), func(o Origin) bool { return !passes(o.Merge) })
}

// Omitting returns the commits whose approved plans are known not to change a resource.
func (all Origins) Omitting(member, address string) (commits []string) {
	for _, o := range all {
		if o.omits(member, address) {
			commits = append(commits, o.Commit)
		}
	}
	return commits
}

func (o Origin) omits(member, address string) bool {
	_, found := o.entries[resourceKey{member, address}]
	return o.entries != nil && !found
}

// Pulls returns the pull requests that made an applied change, oldest first. A plan that only inherited
// the change of another merge does not count. If no plan shows the change, all are returned.
func (all Origins) Pulls(applied changeset.Entry) []int {
	var every, own []int
	var earlier []changeset.Entry
	explained := false
	unknown := false // an earlier merge's plan is missing, so later plans may have inherited anything
	for _, o := range slices.Backward(all) {
		e, known := o.entries[resourceKey{applied.Member, applied.Address}]
		changed := !o.omits(applied.Member, applied.Address)
		switch didNotEdit := o.didNotEdit(applied.Member); {
		case !known:
			if changed && !didNotEdit {
				unknown = true
			}
		case didNotEdit:
			changed = !unknown && adds(e, applied, slices.Concat(earlier, all.edits(applied)))
		default:
			changed = !repeats(e, applied, earlier)
		}
		if changed {
			earlier = append(earlier, e)
			explained = true
		}
		if o.PR == nil {
			continue
		}
		every = append(every, *o.PR)
		if changed {
			own = append(own, *o.PR)
		}
	}
	if !explained {
		return every
	}
	return own
}

// didNotEdit reports whether the merge is known not to have edited a member. It can still change it through an upstream
// output.
func (o Origin) didNotEdit(member string) bool {
	return len(o.Changed) > 0 && !slices.Contains(o.Changed, member)
}

// edits returns the planned changes to a resource by the merges that edited its root.
func (all Origins) edits(of changeset.Entry) (entries []changeset.Entry) {
	for _, o := range all {
		if e, known := o.entries[resourceKey{of.Member, of.Address}]; known && !o.didNotEdit(of.Member) {
			entries = append(entries, e)
		}
	}
	return entries
}

// repeats reports whether the planned change e equals one in earlier. If e is the change that was finally applied, only
// the last of earlier is compared, so that restoring overwritten values counts as a new change.
func repeats(e, applied changeset.Entry, earlier []changeset.Entry) bool {
	if len(earlier) > 0 && sameChange(e, applied) {
		earlier = earlier[len(earlier)-1:]
	}
	return slices.ContainsFunc(earlier, func(other changeset.Entry) bool { return sameChange(e, other) })
}

// adds reports whether the planned change e has an action or a value of the applied change that none of the others has.
func adds(e, applied changeset.Entry, others []changeset.Entry) bool {
	isNew := func(has func(changeset.Entry) bool) bool { return has(applied) && !slices.ContainsFunc(others, has) }
	return isNew(func(other changeset.Entry) bool { return other.Action == e.Action }) ||
		slices.ContainsFunc(e.Attributes, func(x changeset.Attribute) bool {
			return isNew(func(other changeset.Entry) bool {
				return slices.ContainsFunc(other.Attributes, func(y changeset.Attribute) bool { return x.Path == y.Path && x.After.Equal(y.After) })
			})
		})
}

// sameChange reports whether two entries make the same change. It treats sensitive values as different, because they are
// not stored.
func sameChange(a, b changeset.Entry) bool {
	return a.Action == b.Action && slices.EqualFunc(a.Attributes, b.Attributes, func(x, y changeset.Attribute) bool {
		visible := !x.Sensitive && !y.Sensitive
		return x.Path == y.Path && visible && x.After.Equal(y.After)
	})
}
