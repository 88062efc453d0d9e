package simulation

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestRandomHistories(t *testing.T) {
	t.Parallel()
	counts := playAll(t, 0, 3000)
	for _, event := range append([]string{
		"applied", "crash", "not-approved", "frozen", "after", "failed", "cancelled", "dependency", "not-started", "guard green", "guard freezes", "guard approvals",
		"guard attempt", "revert", "unreviewed", "group", "resumed", "beside", "applying", "queued", "started beside", "round",
		"next approve", "next retry", "next unfreeze", "next fix", "next wait", "failed earlier", "credited output",
	}, acceptedReasons...) {
		if counts[event] < 100 {
			t.Errorf("%q happened only %d times", event, counts[event])
		}
	}
	t.Log(counts)
}

// playAll plays n histories from a seed on, and returns how often each event happened.
func playAll(t *testing.T, first, n uint64) map[string]int {
	t.Helper()
	counts := map[string]int{}
	for i := range n {
		if h := generate(first + i); len(h.play(counts).faults) > 0 {
			h = h.shrink(fails)
			t.Fatalf("seed %d: %s\nIts steps, for a file in testdata:\n%s", first+i, h.play(map[string]int{}).report(), h)
		}
	}
	t.Log(shares(counts, n))
	return counts
}

func fails(h history) bool { return len(h.play(map[string]int{}).faults) > 0 }

func (w *world) report() string { return w.faults[0] + "\n" + strings.Join(w.log, "\n") }

func TestStoredHistories(t *testing.T) {
	t.Parallel()
	paths, err := filepath.Glob("testdata/*.steps")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no stored histories: %v", err)
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		h, err := parse(string(text))
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		if w := h.play(map[string]int{}); len(w.faults) > 0 {
			t.Errorf("%s: %s", path, w.report())
		}
	}
}

func TestAShrunkHistoryHasOnlyTheStepsThatMatter(t *testing.T) {
	t.Parallel()
	whole := generate(1)
	needed := history{whole[0], whole[7], whole[30]}
	short := whole.shrink(func(h history) bool { return slices.Contains(h, needed[1]) && slices.Contains(h, needed[2]) })
	if stored, err := parse(short.String()); err != nil || !slices.Equal(stored, needed) {
		t.Errorf("got %v:\n%s", err, short)
	}
}
