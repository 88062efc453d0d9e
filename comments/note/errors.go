package note

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/report"
)

// errorBlocks shows why the first few members failed, unfolded. Those with advice come first.
func errorBlocks(r report.Report) string {
	const shown, longest = 5, 1500
	failed := slices.DeleteFunc(slices.Clone(r.Members), func(m report.Member) bool { return m.Error == "" })
	slices.SortStableFunc(failed, func(a, b report.Member) int { return one(hasAdvice(b)) - one(hasAdvice(a)) })
	var b strings.Builder
	for _, m := range failed[:min(shown, len(failed))] {
		how := "failed"
		if wasCancelled(r, m) {
			how = "was cancelled"
		}
		fmt.Fprintf(&b, "\n%s %s:\n\n%s", Inline(m.Member), how, errorBlock(m.Error, longest))
	}
	if len(failed) > shown {
		fmt.Fprintf(&b, "\nand %s more, on the run page.\n", plural(len(failed)-shown, "error"))
	}
	return b.String()
}

// maxAdvice bounds the advice of one error, in code points. It leaves room for long paths.
const maxAdvice = 2000

// errorBlock shows chant's advice, and then quotes the rest of an error, shortened to limit.
func errorBlock(text string, limit int) string {
	rest, advice := report.SplitAdvice(text)
	quote := Fence("", shorten(visible(rest), limit))
	if len(advice) == 0 {
		return quote
	}
	return "**Advice:** " + prose(shorten(visible(strings.Join(advice, " ")), maxAdvice), maxAdvice) + "\n\n" + quote
}

func hasAdvice(m report.Member) bool {
	_, advice := report.SplitAdvice(m.Error)
	return len(advice) > 0
}

// Retry returns a hint to retry, after what has to be done first if an error has advice.
func Retry(r report.Report, hint string) string {
	if hint == "" || !slices.ContainsFunc(r.Members, hasAdvice) {
		return hint
	}
	return "follow the error's advice, then " + hint
}

// planAgain says how to go on after a failed plan.
func planAgain(in Input) string {
	if in.Again == "" || !slices.ContainsFunc(in.Report.Members, hasAdvice) {
		return Text(in.Again)
	}
	return "Read the advice below first. " + Text(in.Again)
}
