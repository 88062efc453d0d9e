package reconcile

import (
	"slices"
	"strings"
	"unicode"
)

// Edit is a file before and after a merge, and at a later commit. A missing file is empty.
type Edit struct{ Before, After, Later string }

// Remains reports whether the later file still has any part of the edit. In doubt it reports true.
func (e Edit) Remains() bool {
	if e.Later == e.After || e.Later == e.Before {
		return e.Later == e.After
	}
	added := extraLines(e.After, e.Before)
	removed := extraLines(e.Before, e.After)
	gained := extraLines(e.Later, e.Before)
	lost := extraLines(e.Before, e.Later)
	const maxComparisons = 1_000_000
	if n := len(added) + len(removed); n == 0 || n*(len(added)+len(gained)+len(lost)) > maxComparisons {
		return true
	}
	old := wordSet(e.Before)
	later := wordSet(e.Later)
	isNewWord := func(w string) bool { return !old[w] && later[w] }
	for _, line := range added {
		if slices.ContainsFunc(gained, line.within) || slices.ContainsFunc(line, isNewWord) {
			return true
		}
	}
	return slices.ContainsFunc(removed, func(line words) bool {
		reassigned := slices.ContainsFunc(added, func(a words) bool { return a[0] == line[0] && !a.within(line) })
		return !reassigned && slices.ContainsFunc(lost, line.within)
	})
}

// MovedTo reports whether other files have since gained most of the lines that the edit added.
func (e Edit) MovedTo(others Edit) bool {
	added := len(extraLines(e.After, e.Before))
	missing := len(extraLines(e.After+"\n"+others.After, e.Before+"\n"+others.Later)) - len(extraLines(others.After, others.Later))
	return added > 0 && 2*missing < added
}

// words are the words of one line of a file, without its spacing.
type words []string

func wordsOf(text string) words {
	return strings.FieldsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`"',=:[]{}()`, r) })
}

func wordSet(text string) map[string]bool {
	set := map[string]bool{}
	for _, w := range wordsOf(text) {
		set[w] = true
	}
	return set
}

func (line words) within(other words) bool {
	return !slices.ContainsFunc(line, func(w string) bool { return !slices.Contains(other, w) })
}

// extraLines returns the lines that text has more often than other.
func extraLines(text, other string) (extra []words) {
	count := map[string]int{}
	for line := range strings.Lines(other) {
		count[strings.Join(wordsOf(line), " ")]++
	}
	for line := range strings.Lines(text) {
		w := wordsOf(line)
		key := strings.Join(w, " ")
		count[key]--
		if count[key] < 0 && len(w) > 0 {
			extra = append(extra, w)
		}
	}
	return extra
}
