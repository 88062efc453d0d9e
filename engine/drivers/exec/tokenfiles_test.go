package exec

import (
	"slices"
	"testing"
)

func TestATokenIsMaskedWhereverItsChunksAreCut(t *testing.T) {
	t.Parallel()
	const text = "x" + TokenStart + "a.b-c.d_e and\n" + TokenStart + ".f"
	for size := 1; size <= len(text); size++ {
		s, got := newScrubber([]string{TokenStart}), []byte{}
		for chunk := range slices.Chunk([]byte(text), size) {
			got = append(got, s.next(chunk)...)
		}
		if got = append(got, s.rest()...); string(got) != "x*** and\n***" {
			t.Errorf("in chunks of %d: %q", size, got)
		}
	}
}
