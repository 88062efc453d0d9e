package note

import (
	"fmt"
	"strings"

	"github.com/chant-bot/chant/engine/report"
)

// errorBlocks shows why members failed: unfolded, the first few in full.
func errorBlocks(r report.Report) string {
	const shown, longest = 5, 1500
	var b strings.Builder
	n := 0
	for _, m := range r.Members {
		if m.Error == "" {
			continue
		}
		if n++; n > shown {
			continue
		}
		how := "failed"
		if wasCancelled(r, m) {
			how = "was cancelled"
		}
		fmt.Fprintf(&b, "\n%s %s:\n\n%s", Inline(m.Member), how, Fence("", shorten(visible(m.Error), longest)))
	}
	if n > shown {
		fmt.Fprintf(&b, "\nand %s more, on the run page.\n", plural(n-shown, "error"))
	}
	return b.String()
}
