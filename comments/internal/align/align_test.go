package align

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestMatchesAreEqualAndInOrder(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		size := rapid.SampledFrom([]int{0, 10, 300}).Draw(t, "size")
		side := rapid.SliceOfN(rapid.IntRange(0, rapid.IntRange(1, 400).Draw(t, "values")), size, size+20)
		before, after := side.Draw(t, "before"), side.Draw(t, "after")
		last := Match{-1, -1}
		for _, m := range Common(before, after) {
			if before[m.Old] != after[m.New] || m.Old <= last.Old || m.New <= last.New {
				t.Fatalf("%v follows %v", m, last)
			}
			last = m
		}
	})
}

func TestInsertionsLeaveEveryOldItemMatched(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		size int
		item func(i int) int
	}{
		"short":         {30, func(i int) int { return i % 3 }},
		"unique":        {10_000, func(i int) int { return i + 1 }},
		"half repeated": {10_000, func(i int) int { return i * (i % 2) }},
		"all repeated":  {10_000, func(i int) int { return i%3 + 1 }},
	} {
		var before []int
		for i := range c.size {
			before = append(before, c.item(i))
		}
		after := slices.Concat([]int{-1}, before[:7], []int{0}, before[7:], []int{-2})
		if got := len(Common(before, after)); got != c.size {
			t.Errorf("%s: %d of %d items are matched", name, got, c.size)
		}
	}
}
