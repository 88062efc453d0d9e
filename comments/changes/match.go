package changes

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/comments/internal/align"
)

// edit is one item of a list in both versions. An added item has no before, and a removed one no after.
type edit struct {
	before, after *node
	// moved reports that a changed item also changed its order in the list. Match then has its old and new indexes.
	moved bool
	align.Match
}

func (e edit) changes() bool {
	return e.before == nil || e.after == nil || e.before.hash != e.after.hash
}

func hashes(nodes []*node) []hash {
	all := make([]hash, len(nodes))
	for i, n := range nodes {
		all[i] = n.hash
	}
	return all
}

func reordered(before, after []*node) bool {
	left := map[hash]int{}
	for _, n := range before {
		left[n.hash]++
	}
	for _, n := range after {
		left[n.hash]--
		if left[n.hash] < 0 {
			return false
		}
	}
	return len(before) == len(after)
}

// matchItems returns the edits that turn one list into another. A plan does not say which lists are
// sets, so order always counts. A changed element of a set can be anywhere, because sets are sorted by value.
func matchItems(before, after []*node) []edit {
	equal := align.Common(hashes(before), hashes(after))
	removed, added := slices.Clone(before), slices.Clone(after)
	for _, m := range equal {
		removed[m.Old] = nil
		added[m.New] = nil
	}
	oldOf := similarItems(removed, added)
	for _, i := range oldOf {
		removed[i] = nil
	}
	var edits []edit
	var next align.Match
	removeUpTo := func(end int) {
		for ; next.Old < end; next.Old++ {
			if n := removed[next.Old]; n != nil {
				edits = append(edits, edit{before: n})
			}
		}
	}
	for _, end := range append(equal, align.Match{Old: len(before), New: len(after)}) {
		var pending []edit // additions follow the removals beside them
		for j := next.New; j < end.New; j++ {
			switch i, paired := oldOf[j]; {
			case !paired:
				pending = append(pending, edit{after: after[j]})
			case i < next.Old || i > end.Old:
				pending = append(pending, edit{before: before[i], after: after[j], moved: true, Match: align.Match{Old: i, New: j}})
			default:
				removeUpTo(i)
				edits = append(edits, pending...)
				edits = append(edits, edit{before: before[i], after: after[j]})
				pending = nil
			}
		}
		removeUpTo(end.Old)
		edits = append(edits, pending...)
		if end.Old < len(before) {
			edits = append(edits, edit{before: before[end.Old], after: after[end.New]})
		}
		next = align.Match{Old: end.Old + 1, New: end.New + 1}
	}
	return edits
}

// maxCandidates limits the items that are compared because they share one field, so that the cost is linear.
const maxCandidates = 16

// feature is a field of an object, an element of a list or a line of a text.
type feature struct {
	key   string
	value hash
}

func (n *node) features() map[feature]bool {
	if n == nil || len(n.items) == 0 {
		return nil
	}
	all := map[feature]bool{}
	for i, item := range n.items {
		switch {
		case item.isEmpty():
		case n.kind == object:
			all[feature{n.keys[i], item.hash}] = true
		default:
			all[feature{value: item.hash}] = true
		}
	}
	return all
}

// similarItems maps the indexes of added items to those of the removed items that they replace. It skips nil items.
func similarItems(removed, added []*node) map[int]int {
	if i, j := only(removed), only(added); i >= 0 && j >= 0 && canPair(removed[i], added[j]) {
		return map[int]int{j: i}
	}
	type candidate struct {
		align.Match
		score int
	}
	features := make([]map[feature]bool, len(removed))
	holders := map[feature][]int{}
	for i, n := range removed {
		features[i] = n.features()
		for f := range features[i] {
			holders[f] = append(holders[f], i)
		}
	}
	var candidates []candidate
	for j, n := range added {
		own := n.features()
		for _, i := range sharing(own, holders) {
			if score := similarity(removed[i], n, features[i], own); score > 0 {
				candidates = append(candidates, candidate{align.Match{Old: i, New: j}, score})
			}
		}
	}
	slices.SortFunc(candidates, func(a, b candidate) int { return cmp.Or(b.score-a.score, a.New-b.New, a.Old-b.Old) })
	oldOf, taken := map[int]int{}, map[int]bool{}
	for _, c := range candidates {
		if _, paired := oldOf[c.New]; !paired && !taken[c.Old] {
			oldOf[c.New] = c.Old
			taken[c.Old] = true
		}
	}
	return oldOf
}

// only returns the index of the only item that is not nil, or -1.
func only(items []*node) int {
	present := func(n *node) bool { return n != nil }
	i := slices.IndexFunc(items, present)
	if slices.ContainsFunc(items[i+1:], present) {
		return -1
	}
	return i
}

func canPair(a, b *node) bool { return sameShape(a, b) && a.hash != b.hash }

// sharing returns the indexes of the items that have one of the features. It ignores features that are too common to
// identify an item.
func sharing(features map[feature]bool, holders map[feature][]int) []int {
	var found []int
	for f := range features {
		if len(holders[f]) <= maxCandidates {
			found = append(found, holders[f]...)
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// similarity scores how likely list item b is a changed version of a, given their features. It is zero if they have
// different names, or no names and little in common.
func similarity(a, b *node, ofA, ofB map[feature]bool) int {
	if !canPair(a, b) {
		return 0
	}
	shared, score := 0, 0
	for f := range ofB {
		if !ofA[f] {
			continue
		}
		shared++
		score++
		if identifies(f.key) {
			score++
		}
	}
	for _, key := range []string{"name", "Name", "Sid", "sid", "key", "Key"} {
		switch was, is := a.field(key), b.field(key); {
		case was == nil || is == nil || was.isEmpty() || is.isEmpty() || is.text == knownLater:
		case was.hash == is.hash:
			return score + 2*len(ofB)
		default:
			return 0
		}
	}
	if 2*shared < min(len(ofA), len(ofB)) {
		return 0
	}
	return score
}
