package changelog

// This file derives which resources a root has, from its plans and its applied changes.

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/record"
)

// ResourceChange is what one run did to a resource. Its Result field is always set.
type ResourceChange struct {
	record.ResourceChange

	Commit, Timestamp, Cause string
}

// ResourceFacts is what is known about one root.
type ResourceFacts struct {
	Plans []ResourcePlan
	// Changes are oldest first.
	Changes []ResourceChange
	// Count is how many resources the last finished apply left, or 0 if that is not known.
	Count int
}

// ManagedResource is a resource that the root has, or may have.
type ManagedResource struct {
	Address string
	// Last is the newest recorded change to the resource, or nil.
	Last *ResourceChange
	// Merged is the last change that came from the code, unlike a drift correction or a repair. It may be nil.
	Merged *ResourceChange
	// Unsure reports that an unfinished change may have created or removed it.
	Unsure bool
}

// ManagedResources returns a root's resources, sorted by address. complete is false if some may be missing or gone.
func ManagedResources(f ResourceFacts) (all []ManagedResource, complete bool) {
	var plan ResourcePlan
	if len(f.Plans) > 0 {
		plan = slices.MaxFunc(f.Plans, byTrust)
	}
	since := slices.IndexFunc(f.Changes, func(c ResourceChange) bool { return c.Timestamp >= plan.At })
	if since < 0 {
		since = len(f.Changes)
	}
	known := set{}
	if plan.Exact {
		known.apply(f.Changes[:since])
		known = known.only(plan.Addresses)
		known.apply(f.Changes[since:])
	} else {
		// The plan may be outdated, so replay all recorded changes over it. They correct every address that they name.
		known = known.only(plan.Addresses)
		known.apply(f.Changes)
	}
	all = slices.SortedFunc(maps.Values(known), func(a, b ManagedResource) int { return cmp.Compare(a.Address, b.Address) })
	if f.Count > 0 {
		return all, f.Count == len(all)
	}
	return all, plan.Exact
}

func byTrust(a, b ResourcePlan) int {
	switch {
	case a.Exact == b.Exact:
		return cmp.Compare(a.At, b.At)
	case a.Exact:
		return 1
	}
	return -1
}

// set has resources by address.
type set map[string]ManagedResource

// only returns the resources at some addresses, with their last changes.
func (s set) only(addresses []string) set {
	kept := make(set, len(addresses))
	for _, address := range addresses {
		kept[address] = ManagedResource{Address: address, Last: s[address].Last, Merged: s[address].Merged}
	}
	return kept
}

func (s set) apply(changes []ResourceChange) {
	for i := range changes {
		// A deposed object does not affect the current one at its address.
		if c := &changes[i]; c.Deposed == "" && managed(c.Address) {
			s.change(c)
		}
	}
}

func (s set) change(c *ResourceChange) {
	planned := changeset.Action(c.Action)
	changed := ManagedResource{Address: c.Address, Last: c, Merged: c}
	if c.Cause == record.ForDrift || c.Cause == record.ForReplacement {
		changed.Merged = s[c.Address].Merged
	}
	switch effect := c.Effect(planned); {
	case effect == changeset.Delete, effect == changeset.Forget:
		delete(s, c.Address)
	case effect != "":
		delete(s, c.From)
		s[c.Address] = changed
	case c.MayHaveApplied():
		if _, found := s[c.From]; found {
			s[c.From] = ManagedResource{Address: c.From, Last: c, Merged: c, Unsure: true}
		}
		changed.Unsure = planned != changeset.Update
		s[c.Address] = changed
	}
}

// DecidingChanges reports, for each of the changes (oldest first), whether [ManagedResources] needs it. Dropping the
// others does not alter its result, whatever changes and plans are added later.
func DecidingChanges(changes []ResourceChange) []bool {
	needed := make([]bool, len(changes))
	decided := map[string]bool{}
	for i, c := range slices.Backward(changes) {
		if c.Deposed != "" {
			continue
		}
		needed[i] = !decided[c.Address] || c.From != "" // a move also removes its former address
		fromCode := c.Cause != record.ForDrift && c.Cause != record.ForReplacement
		if fromCode && c.Effect(changeset.Action(c.Action)) != "" {
			decided[c.Address] = true
		}
	}
	return needed
}
