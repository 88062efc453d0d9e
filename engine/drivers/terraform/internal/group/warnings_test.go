package group

import (
	"strings"
	"testing"
)

func TestGroupLogDropsOnlyGroupingWarnings(t *testing.T) {
	t.Parallel()
	const noise = "Warning: Backend configuration ignored\n\n  on a/main.tf line 2:\n   2: backend\n\n" +
		"Any selected backend applies\nto all.\n\n(and 2 more similar warnings elsewhere)\n\n"
	for _, rest := range []string{"Apply complete!", "Error: denied\n\n  on a/main.tf line 9", "Warning: Deprecated\n\n  on a/main.tf line 9"} {
		var lines []string
		sink := withoutGroupingWarnings(func(line string) { lines = append(lines, line) })
		for line := range strings.SplitSeq("start\n"+noise+rest, "\n") {
			sink(line)
		}
		if got, want := strings.Join(lines, "\n"), "start\n"+rest; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
