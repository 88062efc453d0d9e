package cover

import (
	"slices"
	"strconv"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/plans/terraform/standin"
)

// value is a planned value. unknown has the same shape, down to true at each unknown leaf. In a preview, filled marks
// in the same way the leaves that were shown as unknown, including those that now have a value in place of a stand-in.
type value struct {
	known, unknown, filled digest.Value
	// standIns are those of the preview, which a message must not give as real values.
	standIns standin.Set
}

// open counts the leaves that were not shown. They decide an element's place in a set.
func (v value) open() int { return max(countUnknown(v.unknown), countUnknown(v.filled)) }

func (v value) isUnknown() bool {
	is, _ := v.unknown.Bool()
	return is
}

func (v value) hasParts() bool {
	return v.known.Kind() == digest.Object || v.known.Kind() == digest.Array
}

func (v value) String() string {
	v.known, v.unknown = v.standIns.Show(v.known, v.unknown)
	if v.isUnknown() {
		return "known only after apply"
	}
	return shown(withUnknowns(v.known, v.unknown))
}

// withUnknowns returns a value with words in place of the unknown items of a list, which are otherwise null.
func withUnknowns(known, unknown digest.Value) digest.Value {
	if known.Kind() != digest.Array {
		return known
	}
	items := make([]digest.Value, known.Len())
	for i := range items {
		items[i] = known.At(i)
		if is, _ := unknown.At(i).Bool(); is {
			items[i] = digest.StringOf(standin.Unknown)
		}
	}
	return digest.ArrayOf(items...)
}

// part is the value under an object's key or a list's index. A part of an unknown value is unknown.
func (v value) part(key string) value {
	if v.isUnknown() {
		return v
	}
	if i, err := strconv.Atoi(key); err == nil && v.known.Kind() == digest.Array {
		return v.at(i)
	}
	return value{v.known.Get(key), v.unknown.Get(key), v.filled.Get(key), v.standIns}
}

func (v value) at(i int) value {
	return value{v.known.At(i), v.unknown.At(i), v.filled.At(i), v.standIns}
}

// keysWith lists the keys or indexes that either value has.
func (v value) keysWith(other value) []string {
	keys := slices.Concat(v.known.Keys(), other.known.Keys())
	slices.Sort(keys)
	if v.known.Kind() == digest.Array {
		for i := range max(v.known.Len(), other.known.Len()) {
			keys = append(keys, strconv.Itoa(i))
		}
	}
	return slices.Compact(keys)
}

func (v value) sameShape(other value) bool {
	kind := v.known.Kind()
	switch {
	case kind != other.known.Kind():
		return false
	case kind == digest.Array:
		return v.known.Len() == other.known.Len()
	}
	return kind == digest.Object
}

func countUnknown(tree digest.Value) (n int) {
	if is, _ := tree.Bool(); is {
		return 1
	}
	for i := range tree.Len() {
		n += countUnknown(tree.At(i))
	}
	return n
}

// covers reports whether now is the same value, apart from the leaves that v does not know.
func (v value) covers(now value) bool {
	switch {
	case v.isUnknown():
		return true
	case v.open() == 0, countUnknown(v.unknown) == 0 && !v.hasParts():
		return countUnknown(now.unknown) == 0 && equalOrNull(v.known, now.known)
	case !v.sameShape(now):
		return false
	}
	differs := func(key string) bool { return !v.part(key).covers(now.part(key)) }
	if !slices.ContainsFunc(v.keysWith(now), differs) {
		return true
	}
	return v.known.Kind() == digest.Array && v.coversAsSet(now)
}

// coversAsSet matches elements one to one. A plan does not say which lists are sets, so it accepts
// only what a set can do: an element moves when its unknown parts become known, and the other
// elements stay in order.
func (v value) coversAsSet(now value) bool {
	if countUnknown(now.unknown) >= v.open() || !mayBeSet(now) {
		return false
	}
	taken := make([]bool, now.known.Len())
	next := 0
	var open []value
	for i := range v.known.Len() {
		element := v.at(i)
		if element.open() > 0 {
			open = append(open, element)
			continue
		}
		for next < len(taken) && !element.covers(now.at(next)) {
			next++
		}
		if next == len(taken) {
			return false
		}
		taken[next] = true
		next++
	}
	var rest []value
	for i, used := range taken {
		if !used {
			rest = append(rest, now.at(i))
		}
	}
	return matchAll(open, rest)
}

// mayBeSet reports whether a list may be a Terraform set. It cannot be if its strings are not sorted.
func mayBeSet(list value) bool {
	var texts []string
	for i := range list.known.Len() {
		if text, ok := list.known.At(i).Text(); ok {
			texts = append(texts, text)
		}
	}
	return slices.IsSorted(texts)
}

// matchAll reports whether each approved element can be paired with a different fresh element that it covers. It finds a
// bipartite matching by augmenting paths.
func matchAll(approved, fresh []value) bool {
	owner := map[int]int{}
	var assign func(i int, tried []bool) bool
	assign = func(i int, tried []bool) bool {
		for k, element := range fresh {
			if tried[k] || !approved[i].covers(element) {
				continue
			}
			tried[k] = true
			if other, owned := owner[k]; !owned || assign(other, tried) {
				owner[k] = i
				return true
			}
		}
		return false
	}
	for i := range approved {
		if !assign(i, make([]bool, len(fresh))) {
			return false
		}
	}
	return true
}

// equalOrNull is exact equality in which null and absent are alike.
func equalOrNull(a, b digest.Value) bool {
	bothNull := a.IsNull() && b.IsNull()
	return bothNull || digest.Equal(a, b)
}
