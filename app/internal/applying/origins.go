package applying

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/record"
)

// Origins are the merges that an apply includes, newest first.
type Origins []origin

type origin struct {
	record.Merge

	// entries are the changes of its approved plan, or nil if that is not known.
	entries map[resourceKey]changeset.Entry
}

type resourceKey struct{ member, address string }

// ReadOrigins reads the plans of the merges, if there are several to tell apart.
func ReadOrigins(snap *ledger.Snapshot, prefix string, merges []record.Merge) (Origins, error) {
	all := make(Origins, len(merges))
	for i, m := range merges {
		d := *cmp.Or(m.Approved, &m.Digest)
		if all[i].Merge = m; len(merges) == 1 || d.IsZero() {
			continue
		}
		plan, err := gating.ApprovedSide(snap, prefix, d, "")
		if err != nil {
			return nil, err
		} else if plan.Doc == nil {
			continue
		}
		all[i].entries = map[resourceKey]changeset.Entry{}
		for _, e := range plan.Doc.Entries {
			if changes.Changing(e) {
				all[i].entries[resourceKey{e.Member, e.Address}] = e
			}
		}
	}
	return all, nil
}

func (o origin) omits(member, address string) bool {
	_, found := o.entries[resourceKey{member, address}]
	return o.entries != nil && !found
}

// Pulls returns the pull requests that changed a resource, oldest first. A plan that only repeats the
// change of an older merge does not count. If no plan shows the change, all are returned.
func (all Origins) Pulls(member, address string) []int {
	var every, own []int
	var last changeset.Entry
	explained := false
	for _, o := range slices.Backward(all) {
		e, known := o.entries[resourceKey{member, address}]
		changed := !o.omits(member, address) && (!known || !sameChange(e, last))
		if changed {
			last, explained = e, true
		}
		if o.PR == nil {
			continue
		}
		if every = append(every, *o.PR); changed {
			own = append(own, *o.PR)
		}
	}
	if !explained {
		return every
	}
	return own
}

// sameChange takes sensitive values as different, since they are not stored.
func sameChange(a, b changeset.Entry) bool {
	return a.Action == b.Action && slices.EqualFunc(a.Attributes, b.Attributes, func(x, y changeset.Attribute) bool {
		return x.Path == y.Path && !x.Sensitive && !y.Sensitive && x.After.Equal(y.After)
	})
}
