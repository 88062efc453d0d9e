package record

import (
	"slices"
	"time"
)

// FreezeAct is a person's freeze or unfreeze.
type FreezeAct struct {
	// Members are the members to freeze or unfreeze. It is empty for the whole environment.
	Members []string `json:"members,omitempty"`
	Ends    bool     `json:"ends,omitempty"`
	By      string   `json:"by"`
	Reason  string   `json:"reason,omitempty"`
	// Comment identifies the comment, and the line in it, that gave the command. It is "" for the command line.
	Comment string    `json:"comment,omitempty"`
	At      time.Time `json:"at"`
	// KeepsRoots marks an unfreeze that ended only the freeze of the whole environment, and left those of single roots.
	KeepsRoots bool `json:"keepsRoots,omitempty"`
}

// maxActs bounds Holds.Acts.
const maxActs = 100

// Act applies a freeze or an unfreeze. Each takes effect once, in the order in which people gave them, although
// comments may be read again, late or out of order. overruled reports that a later one overrides it for some of its
// members.
func (h *Holds) Act(act FreezeAct) (overruled bool) {
	act.At = act.At.UTC().Truncate(time.Second) // the resolution of a comment's time
	if n := len(h.Acts); n > 0 && act.Comment == "" && h.Acts[n-1].At.After(act.At) {
		act.At = h.Acts[n-1].At // a command-line act is the newest, whatever its clock says
	}
	at := slices.IndexFunc(h.Acts, func(a FreezeAct) bool { return a.Comment != "" && a.Comment == act.Comment })
	if at < 0 {
		if act.Comment != "" && len(h.Acts) >= maxActs && !act.At.After(h.Acts[0].At) {
			return true // too old: the acts after it may have been dropped
		}
		at = slices.IndexFunc(h.Acts, func(a FreezeAct) bool { return a.At.After(act.At) })
		if at < 0 {
			at = len(h.Acts)
		}
		act.KeepsRoots = act.Ends && len(act.Members) == 0 && h.frozenWholeAt(act.At)
		h.Acts = slices.Insert(h.Acts, at, act)
		before := h.Freezes()
		for _, a := range h.Acts[h.updateUnfreezes(at):] {
			h.apply(a, before)
		}
	}
	overruled = slices.ContainsFunc(h.Acts[at+1:], func(later FreezeAct) bool {
		overlaps := len(act.Members) == 0 || slices.ContainsFunc(act.Members, Hold{Members: later.Members}.Has)
		return later.Ends != act.Ends && overlaps
	})
	h.Acts = h.Acts[max(0, len(h.Acts)-maxActs):]
	return overruled
}

// apply changes the holds as a freeze or an unfreeze asks. If a freeze is applied again, it copies from its earlier
// hold, in before, the fields that recognise renamed roots.
func (h *Holds) apply(act FreezeAct, before []Hold) {
	hold := Hold{Cause: Frozen, Members: act.Members, By: act.By, Reason: act.Reason, Timestamp: act.At.Format(time.RFC3339)}
	for _, old := range before {
		sameAct := old.By == hold.By && old.Timestamp == hold.Timestamp
		if sameAct && slices.ContainsFunc(old.Members, func(name string) bool { return slices.Contains(act.Members, name) }) {
			hold.States, hold.Covers = old.States, old.Covers
			hold.Steps = old.Steps
		}
	}
	switch {
	case act.KeepsRoots:
		h.releaseWhole(Frozen)
	case act.Ends:
		h.Release(act.Members, Frozen)
	default:
		h.Add(hold)
	}
}

// updateUnfreezes recomputes KeepsRoots after an act was inserted. It returns the index of the first act to apply
// again, which is 0 if an unfreeze has wrongly ended the freezes of single roots.
func (h *Holds) updateUnfreezes(inserted int) (from int) {
	var last *FreezeAct // the previous act about the whole environment
	from = inserted
	for i := range h.Acts {
		act := &h.Acts[i]
		if len(act.Members) > 0 {
			continue
		}
		if act.Ends && last != nil && i >= inserted {
			if i > inserted && !act.KeepsRoots && !last.Ends {
				from = 0
			}
			act.KeepsRoots = !last.Ends
		}
		last = act
	}
	return from
}

// frozenWholeAt reports whether the present freeze of the whole environment had begun by a time.
func (h Holds) frozenWholeAt(at time.Time) bool {
	return slices.ContainsFunc(h.Freezes(), func(hold Hold) bool {
		since, _ := time.Parse(time.RFC3339Nano, hold.Timestamp) // checked when it was read
		return len(hold.Members) == 0 && since.Unix() <= at.Unix()
	})
}

// Freezes returns the holds that people have set, oldest first.
func (h Holds) Freezes() []Hold {
	return slices.DeleteFunc(slices.Clone(h.Holds), func(hold Hold) bool { return hold.Cause != Frozen })
}

// ShareFreeze copies another workspace project's freeze of the whole environment, unless this one has such a freeze
// or has been frozen or unfrozen since.
func (h *Holds) ShareFreeze(other Holds) {
	isWhole := func(hold Hold) bool { return hold.Cause == Frozen && len(hold.Members) == 0 }
	i := slices.IndexFunc(other.Holds, isWhole)
	if i < 0 || slices.ContainsFunc(h.Holds, isWhole) {
		return
	}
	hold := other.Holds[i]
	since, _ := time.Parse(time.RFC3339Nano, hold.Timestamp) // checked when it was read
	if slices.ContainsFunc(h.Acts, func(act FreezeAct) bool { return len(act.Members) == 0 && !act.At.Before(since) }) {
		return
	}
	hold.Except = nil // the exceptions name the other project's roots
	h.Holds = append(slices.Clip(h.Holds), hold)
}
