package search

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestFindAgreesWithASearchForEachPattern(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		patterns := rapid.SliceOfN(rapid.StringMatching(`[ab\x{ff}]{0,5}`), 0, 6).Draw(t, "patterns")
		f := New(patterns)
		for _, text := range rapid.SliceOfN(rapid.StringMatching(`[abc\x{ff}]{0,30}`), 1, 3).Draw(t, "texts") {
			var want []Span
			wantOpen := len(text)
			for from := range len(text) {
				for _, p := range patterns {
					if strings.HasPrefix(p, text[from:]) {
						wantOpen = min(wantOpen, from)
					}
					switch last := len(want) - 1; {
					case p == "" || !strings.HasPrefix(text[from:], p):
					case last >= 0 && want[last].To > from:
						want[last].To = max(want[last].To, from+len(p))
					default:
						want = append(want, Span{From: from, To: from + len(p)})
					}
				}
			}
			if got, open := f.Find(text); !slices.Equal(got, want) || open != wantOpen {
				t.Fatalf("Find(%q) = %v, %d; want %v, %d", text, got, open, want, wantOpen)
			}
		}
	})
}

func TestOnlyReachedStatesAreBuilt(t *testing.T) {
	t.Parallel()
	f := New([]string{"key:" + strings.Repeat("x", 1<<20)})
	if matches, _ := f.Find("a key: and key:xx"); len(matches) > 0 || len(f.states) > 10 {
		t.Errorf("%d matches with %d states", len(matches), len(f.states))
	}
}

// The time for a byte should not depend on the number of patterns, even if they share a long prefix.
func BenchmarkFind(b *testing.B) {
	url := func(i int) string {
		return fmt.Sprintf("https://hooks.example.com/%016x", uint64(i)*0x9e3779b97f4a7c15)
	}
	var text strings.Builder
	for i := range 20_000 {
		fmt.Fprintf(&text, "endpoint = %q\n", url(i*7))
	}
	for _, n := range []int{10, 10_000} {
		patterns := make([]string, n)
		for i := range patterns {
			patterns[i] = url(i)
		}
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			b.SetBytes(int64(text.Len()))
			for b.Loop() {
				New(patterns).Find(text.String())
			}
		})
	}
}
