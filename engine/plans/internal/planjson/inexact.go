package planjson

import (
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// InexactIn lists the inexact numbers in the attributes of entries.
func InexactIn(entries []changeset.Entry) []changeset.Inexact {
	var list []changeset.Inexact
	for _, e := range entries {
		for _, a := range e.Attributes {
			list = append(list, Inexact(changeset.Inexact{Member: e.Member, Address: e.Address}, a.Path, false, a.Before, a.After)...)
		}
	}
	return list
}

// Inexact lists the numbers at and below path that a digest rounds, with their old and new values. If hidden is set, it
// returns one item without values or inner keys, which may be secret too.
func Inexact(place changeset.Inexact, path string, hidden bool, before, after digest.Value) []changeset.Inexact {
	w := inexactWalk{place: place}
	w.walk(path, before, after)
	if hidden && len(w.found) > 0 {
		place.Path, place.Sensitive = path, true
		return []changeset.Inexact{place}
	}
	return w.found
}

type inexactWalk struct {
	place changeset.Inexact
	found []changeset.Inexact
}

func (w *inexactWalk) walk(path string, before, after digest.Value) {
	item := w.place
	item.Path = path
	item.Before, item.After = inexactText(before), inexactText(after)
	if item.Before != "" || item.After != "" {
		w.found = append(w.found, item)
	}
	if before.Kind() == digest.Object || after.Kind() == digest.Object {
		keys := slices.Concat(before.Keys(), after.Keys())
		slices.SortFunc(keys, digest.Compare)
		for _, key := range slices.Compact(keys) {
			w.walk(path+keyStep(key), before.Get(key), after.Get(key))
		}
	}
	if before.Kind() == digest.Array || after.Kind() == digest.Array {
		for i := range max(arrayLen(before), arrayLen(after)) {
			w.walk(path+"["+strconv.Itoa(i)+"]", elementAt(before, i), elementAt(after, i))
		}
	}
}

func inexactText(v digest.Value) string {
	if !digest.IsInexact(v) {
		return ""
	}
	text, _ := v.NumberText()
	return text
}

func arrayLen(v digest.Value) int {
	if v.Kind() != digest.Array {
		return 0
	}
	return v.Len()
}

func elementAt(v digest.Value, i int) digest.Value {
	if v.Kind() != digest.Array {
		return digest.Value{}
	}
	return v.At(i)
}

// keyStep is .key, or ["odd key"] where a dot would not be read back.
func keyStep(key string) string {
	if key == "" || strings.ContainsAny(key, ".[]\"\\ \n") {
		return "[" + digest.StringOf(key).String() + "]"
	}
	return "." + key
}
