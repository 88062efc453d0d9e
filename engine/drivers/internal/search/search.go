// Package search finds any of many strings in a text, in time that is linear in the text's length.
package search

import (
	"bytes"
	"slices"
	"sort"
)

// Span is the part of a text from byte From up to byte To.
type Span struct{ From, To int }

// Finder is an Aho-Corasick automaton. It builds only the states that a text reaches, because a whole
// automaton of private keys and archives would take a hundred times their size. So it is not safe for
// concurrent use.
type Finder struct {
	patterns []string // sorted
	states   []state
	labels   []byte    // the last byte of each state's prefix
	starts   [256]bool // the first bytes of the patterns
}

// state is a prefix that some patterns share.
type state struct {
	from, to int // the patterns with this prefix
	depth    int // its length
	fail     int // the state of its longest proper suffix
	longest  int // the length of the longest pattern that ends it
	// Its children are states[first:end]. first is 0 until they are built.
	first, end int
}

// New returns a Finder of the patterns that are not empty.
func New(patterns []string) *Finder {
	patterns = slices.DeleteFunc(slices.Clone(patterns), func(p string) bool { return p == "" })
	slices.Sort(patterns)
	patterns = slices.Compact(patterns)
	f := &Finder{patterns: patterns, states: []state{{to: len(patterns)}}, labels: []byte{0}}
	for _, p := range patterns {
		f.starts[p[0]] = true
	}
	return f
}

// Empty reports whether there is no pattern.
func (f *Finder) Empty() bool { return len(f.patterns) == 0 }

// Find returns the matches in order, with overlapping ones joined. open is the start of the longest
// end of the text that more text could turn into a match, or the text's length.
func (f *Finder) Find(text string) (matches []Span, open int) {
	if f.Empty() {
		return nil, len(text)
	}
	at := 0
	for i := range len(text) {
		if at == 0 && !f.starts[text[i]] { // true of most bytes, and much cheaper than a step
			continue
		}
		at = f.next(at, text[i])
		if n := f.states[at].longest; n > 0 {
			matches = Join(matches, Span{From: i + 1 - n, To: i + 1})
		}
	}
	return matches, len(text) - f.states[at].depth
}

// Join appends a span that ends no earlier than the others, and joins it with those that it overlaps.
func Join(spans []Span, s Span) []Span {
	for len(spans) > 0 && spans[len(spans)-1].To > s.From {
		s.From = min(s.From, spans[len(spans)-1].From)
		spans = spans[:len(spans)-1]
	}
	return append(spans, s)
}

// next returns the state after one more byte.
func (f *Finder) next(at int, b byte) int {
	for {
		if f.states[at].first == 0 {
			f.addChildren(at)
		}
		s := &f.states[at]
		if i := bytes.IndexByte(f.labels[s.first:s.end], b); i >= 0 {
			return s.first + i
		}
		if at == 0 {
			return 0
		}
		at = s.fail
	}
}

func (f *Finder) addChildren(at int) {
	parent := f.states[at]
	from := parent.from
	if len(f.patterns[from]) == parent.depth { // it ends here, and sorts first
		from++
	}
	var children []state
	var labels []byte
	for from < parent.to {
		b := f.patterns[from][parent.depth]
		n := sort.Search(parent.to-from, func(i int) bool { return f.patterns[from+i][parent.depth] > b })
		child := state{from: from, to: from + n, depth: parent.depth + 1}
		if at > 0 {
			child.fail = f.next(parent.fail, b)
		}
		child.longest = f.states[child.fail].longest
		if len(f.patterns[from]) == child.depth {
			child.longest = child.depth
		}
		children = append(children, child)
		labels = append(labels, b)
		from += n
	}
	f.states[at].first = len(f.states)
	f.states[at].end = len(f.states) + len(children)
	f.states = append(f.states, children...)
	f.labels = append(f.labels, labels...)
}
