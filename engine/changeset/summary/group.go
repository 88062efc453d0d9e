package summary

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// family identifies a set of members or resource instances that may be grouped with each other.
type family struct {
	resource    string
	provisional bool
}

// draft is a Group under construction, with the normalised changes that its lines come from.
type draft struct {
	Group

	counted []counted // sorted by line, then key
	total   int
}

type counted struct {
	*change

	count int
}

func (d *draft) family() family { return family{d.Resource, d.Provisional} }

func groupsOf(units []*unit) []Group {
	drafts := partition(units)
	slices.SortFunc(drafts, func(a, b *draft) int {
		return cmp.Or(rank(a.Provisional)-rank(b.Provisional), digest.Compare(a.Resource, b.Resource),
			len(b.Units)-len(a.Units), digest.Compare(a.Units[0], b.Units[0]))
	})
	groups := make([]Group, 0, len(drafts))
	for len(drafts) > 0 {
		n := 1
		for n < len(drafts) && drafts[n].family() == drafts[0].family() {
			n++
		}
		var base baseline
		for _, d := range drafts[:n] {
			d.Outlier = len(d.Units) == 1 && n > 1
			base.describe(d)
			if base.draft == nil && d.total > 0 && n > 1 {
				base = baselineOf(d)
			}
			groups = append(groups, d.Group)
		}
		drafts = drafts[n:]
	}
	return groups
}

func rank(provisional bool) int {
	if provisional {
		return 1
	}
	return 0
}

// partition puts units with equal changes and side effects together.
func partition(units []*unit) []*draft {
	type signature struct {
		family
		changes, effects string
	}
	var drafts []*draft
	var numbers []byte
	found := map[signature]*draft{}
	for _, u := range units {
		slices.SortFunc(u.changes, func(a, b *change) int { return a.number - b.number })
		slices.SortFunc(u.effectKeys, digest.Compare)
		numbers = numbers[:0]
		for _, c := range u.changes {
			numbers = binary.AppendVarint(numbers, int64(c.number))
		}
		key := signature{family{u.family, u.provisional}, string(numbers), strings.Join(u.effectKeys, "")}
		d := found[key]
		if d == nil {
			d = newDraft(u)
			drafts, found[key] = append(drafts, d), d
		}
		d.Units, d.Destroys, d.SideEffects = append(d.Units, u.name), append(d.Destroys, u.destroys...), append(d.SideEffects, u.effects...)
	}
	for _, d := range drafts {
		slices.SortFunc(d.Units, digest.Compare)
		sortResources(d.Destroys)
		sortEffects(d.SideEffects)
	}
	return drafts
}

func newDraft(u *unit) *draft {
	d := &draft{total: len(u.changes), Group: Group{
		Resource: u.family, Provisional: u.provisional, NoChanges: len(u.changes)+len(u.effects) == 0,
		Destroys: []Resource{}, SideEffects: []changeset.SideEffect{},
	}}
	d.counted = make([]counted, 0, len(u.changes))
	for i, c := range u.changes {
		if i == 0 || c != u.changes[i-1] {
			d.counted = append(d.counted, counted{change: c})
		}
		d.counted[len(d.counted)-1].count++
	}
	slices.SortFunc(d.counted, func(a, b counted) int { return digest.Compare(a.key, b.key) })
	d.ID = idOf(u, d.counted)
	slices.SortStableFunc(d.counted, func(a, b counted) int { return digest.Compare(a.line, b.line) })
	return d
}

// idOf hashes a unit's changes, which are sorted by key.
func idOf(u *unit, changes []counted) string {
	h := digest.NewHash("plan-summary-group")
	h.Raw(`{"changes":[`)
	separator := ""
	for _, c := range changes {
		for range c.count {
			h.Raw(separator)
			h.Text(c.key)
			separator = ","
		}
	}
	for i, key := range u.effectKeys {
		if separator = ","; i == 0 {
			separator = `],"effects":[`
		}
		h.Raw(separator)
		h.Text(key)
	}
	h.Raw("]")
	if u.provisional {
		h.Raw(`,"provisional":true`)
	}
	h.Raw(`,"resource":`)
	h.Text(u.family)
	h.Raw("}")
	sum, _ := h.Sum() // only numbers can fail
	return sum.Short()
}

// baseline is the largest group with changes in a family, with which the other groups are compared. The zero value means
// that there is none.
type baseline struct {
	draft  *draft
	counts map[*change]int
	at     map[place]*change
}

func baselineOf(d *draft) baseline {
	b := baseline{d, make(map[*change]int, len(d.counted)), make(map[place]*change, len(d.counted))}
	for _, c := range slices.Backward(d.counted) { // so the first change at an address wins
		b.counts[c.change], b.at[c.place] = c.count, c.change
	}
	return b
}

// describe lists a group's changes, and how they relate to the baseline's.
func (b baseline) describe(d *draft) {
	d.Changes = make([]Change, len(d.counted))
	shared := 0
	for i, c := range d.counted {
		d.Changes[i] = Change{Line: c.line, Action: c.action, Count: c.count}
		if n := b.counts[c.change]; n > 0 {
			shared += min(n, c.count)
		} else if other := b.at[c.place]; other != nil {
			d.Changes[i].DiffersFrom, d.Changes[i].DiffersIn = b.draft.ID, differing(c.change, other)
		}
	}
	if b.draft == nil || shared < b.draft.total || shared == d.total {
		return
	}
	d.Extends = b.draft.ID
	for i, extra := range d.Changes {
		extra.Count -= b.counts[d.counted[i].change]
		if extra.Count > 0 {
			d.Plus = append(d.Plus, extra)
		}
	}
}
