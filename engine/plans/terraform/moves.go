package terraform

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// Moves returns the outputs that applying the plan may change: those that get another value, that are known only after
// the apply, or that are removed. They are sorted dotted paths, each an output or the changing part of an object. An
// output with anything sensitive in it is named as a whole, because its keys may be secret too.
func Moves(plan digest.Value) []string {
	changes := plan.Get("output_changes")
	var moved []string
	for i, name := range changes.Keys() {
		change := changes.At(i)
		before, after, unknown := change.Get("before"), change.Get("after"), change.Get("after_unknown")
		within := !hides(change.Get("before_sensitive")) && !hides(change.Get("after_sensitive"))
		moved = append(moved, movedPaths(name, before, after, unknown, within)...)
	}
	slices.Sort(moved)
	return moved
}

// OutputsOf returns the names of the outputs that the paths of [Moves] are in.
func OutputsOf(moves []string) (names []string) {
	for _, move := range moves {
		names = append(names, outputOf(move))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func outputOf(move string) string {
	name, _, _ := strings.Cut(move, ".")
	return name
}

// MovesMade returns the moves of an applied plan without the outputs that have kept their value, as an unknown one may.
// applied has the values after the apply. A sensitive output always counts as changed.
func MovesMade(moves []string, planned []OutputChange, applied map[string]digest.Value) []string {
	kept := map[string]bool{}
	for _, o := range planned {
		kept[o.Name] = !o.Before.IsAbsent() && o.Before.String() == applied[o.Name].String()
	}
	return slices.DeleteFunc(slices.Clone(moves), func(move string) bool { return kept[outputOf(move)] })
}

// movedPaths compares the old and new side of one value. It descends only into objects, because no reference reads into
// a list.
func movedPaths(path string, before, after, unknown digest.Value, within bool) []string {
	whole, _ := unknown.Bool()
	if !within || whole || before.Kind() != digest.Object || after.Kind() != digest.Object {
		stays := before.IsNull() && after.IsNull() || digest.Equal(before, after)
		if stays && !hasTrue(unknown) {
			return nil
		}
		return []string{path}
	}
	keys := slices.Concat(before.Keys(), after.Keys(), unknown.Keys())
	slices.Sort(keys)
	var moved []string
	for _, key := range slices.Compact(keys) {
		moved = append(moved, movedPaths(path+"."+key, before.Get(key), after.Get(key), unknown.Get(key), within)...)
	}
	return moved
}
