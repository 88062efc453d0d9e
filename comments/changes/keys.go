package changes

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/redact"
	"github.com/chant-bot/chant/engine/digest"
)

// changedKeys removes the keys that are equal in two maps, at any depth, and counts them.
func changedKeys(before, after, unknown digest.Value) (_, _ digest.Value, omitted int) {
	if before.Kind() != digest.Object || after.Kind() != digest.Object {
		return before, after, 0
	}
	var prune func(shown, own, other, unknown digest.Value) (digest.Value, int)
	prune = func(shown, own, other, unknown digest.Value) (_ digest.Value, omitted int) {
		// A value means nothing without the name beside it, which may also be what hides it.
		pair := slices.ContainsFunc(shown.Keys(), func(k string) bool { return strings.EqualFold(k, "value") })
		if pair || shown.Kind() != digest.Object || other.Kind() != digest.Object {
			return shown, 0
		}
		rest := map[string]digest.Value{}
		for _, k := range shown.Keys() {
			n := 1
			if other.Get(k).IsAbsent() || !digest.Equal(own.Get(k), other.Get(k)) || hasUnknown(unknown.Get(k)) {
				rest[k], n = prune(shown.Get(k), own.Get(k), other.Get(k), unknown.Get(k))
			}
			omitted += n
		}
		return digest.ObjectOf(rest), omitted
	}
	// Masking comes first, because it looks at neighbouring keys.
	old, _ := prune(redact.Value(before), before, after, unknown)
	now, omitted := prune(redact.Value(after), after, before, unknown)
	return old, now, omitted
}

func hasUnknown(marks digest.Value) bool {
	for i := range marks.Len() {
		if hasUnknown(marks.At(i)) {
			return true
		}
	}
	return isTrue(marks)
}
