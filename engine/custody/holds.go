package custody

import (
	"reflect"
	"slices"

	"github.com/chant-bot/chant/engine/record"
)

// keepHolds is Keep for the file of an environment's holds, the records that stop roots. Others may add a freeze, but
// not end one. Only the host that applies may change the other kinds of hold.
func (c Claims) keepHolds(env string, own []byte, change Change) []byte {
	after, err := record.ParseHolds(change.After)
	if err != nil {
		return own
	}
	ours := holdsOf(env, own)
	before := holdsOf(env, change.Before)
	kept := ours
	if c.In(env) != Applies {
		kept = after
		kept.Acts = ours.Acts
		kept.Holds = slices.Concat(ours.Freezes(), slices.DeleteFunc(slices.Clone(after.Holds), isFreeze))
	}
	for _, freeze := range after.Freezes() {
		if !has(before.Holds, freeze) && !has(kept.Holds, freeze) && !narrows(freeze, before) {
			kept.Holds = append(kept.Holds, freeze)
		}
	}
	for _, act := range after.Acts {
		if has(before.Acts, act) || act.Ends {
			continue
		}
		act.Comment = "" // otherwise the server would skip that comment as already answered
		if !has(kept.Acts, act) {
			kept.Acts = append(kept.Acts, act)
		}
	}
	if reflect.DeepEqual(kept, ours) {
		return own
	}
	return kept.JSON()
}

// narrows reports whether a freeze is just the rest of an earlier one, after some of its roots were unfrozen.
func narrows(freeze record.Hold, before record.Holds) bool {
	return slices.ContainsFunc(before.Freezes(), func(earlier record.Hold) bool {
		if earlier.By != freeze.By || earlier.Timestamp != freeze.Timestamp {
			return false
		}
		if len(freeze.Members) == 0 {
			return len(earlier.Members) == 0 && len(freeze.Except) > len(earlier.Except)
		}
		return !slices.ContainsFunc(freeze.Members, func(member string) bool { return !earlier.Has(member) })
	})
}

// WithoutFreezes leaves out what chant freeze and chant unfreeze write to an environment's holds.
func WithoutFreezes(data []byte) []byte {
	holds, err := record.ParseHolds(data)
	if err != nil && data != nil {
		return data
	}
	holds.Holds = slices.DeleteFunc(holds.Holds, isFreeze)
	holds.Acts = nil
	holds.Env = ""
	return holds.JSON()
}

// holdsOf returns no holds for a missing or invalid file.
func holdsOf(env string, data []byte) record.Holds {
	holds, err := record.ParseHolds(data)
	if err != nil {
		return record.Holds{Env: env}
	}
	return holds
}

func freezesOf(env string, data []byte) []record.Hold {
	return append([]record.Hold{}, holdsOf(env, data).Freezes()...)
}

func isFreeze(hold record.Hold) bool { return hold.Cause == record.Frozen }

func has[T record.Hold | record.FreezeAct](list []T, item T) bool {
	return slices.ContainsFunc(list, func(other T) bool { return reflect.DeepEqual(other, item) })
}
