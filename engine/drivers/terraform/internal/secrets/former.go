package secrets

import (
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/internal/search"
)

// Former returns the probable old values of rotated secrets: the texts that a plan replaces with a known secret. No state
// marks such a value any more, but the roots that read it still have their copies.
func Former(plan digest.Value, known []Secret) (found []Secret) {
	if len(known) == 0 {
		return nil
	}
	finder := finderOf(known)
	add := func(address string, change digest.Value) {
		if change.Get("actions").String() == `["no-op"]` {
			return
		}
		for _, text := range replaced(finder, change.Get("before"), change.Get("after")) {
			found = append(found, Secret{Address: address, Text: text})
		}
	}
	for _, r := range items(plan.Get("resource_changes")) {
		add(textOf(r.Get("address")), r.Get("change"))
	}
	for _, change := range items(plan.Get("output_changes")) {
		add("", change)
	}
	return found
}

func replaced(finder *search.Finder, before, after digest.Value) (texts []string) {
	switch after.Kind() {
	case digest.Object:
		for i, key := range after.Keys() {
			texts = append(texts, replaced(finder, before.Get(key), after.At(i))...)
		}
	case digest.Array:
		for i := range min(before.Len(), after.Len()) {
			texts = append(texts, replaced(finder, before.At(i), after.At(i))...)
		}
	default:
		texts = inPlaceOfCopies(finder, textOf(before), textOf(after))
	}
	return texts
}

// inPlaceOfCopies finds the old values of rotated secrets: the parts of before at which after has a known secret, if the rest is equal.
func inPlaceOfCopies(finder *search.Finder, before, after string) (texts []string) {
	if before == after || !isLong(before) {
		return nil
	}
	matches, _ := finder.Find(after)
	if len(matches) == 0 {
		return nil
	}
	rest, starts := strings.CutPrefix(before, after[:matches[0].From])
	rest, ends := strings.CutSuffix(rest, after[matches[len(matches)-1].To:])
	if !starts || !ends {
		return nil
	}
	for i := 1; i < len(matches); i++ {
		text, next, found := strings.Cut(rest, after[matches[i-1].To:matches[i].From])
		if !found {
			return nil
		}
		texts = append(texts, text)
		rest = next
	}
	// An old text that contains a known secret is not an old secret. The change around that secret must stay visible.
	return slices.DeleteFunc(append(texts, rest), func(text string) bool {
		copies, _ := finder.Find(text)
		return !isLong(text) || len(copies) > 0 || onlyPlaceholder.MatchString(text)
	})
}
