package note

import (
	"slices"

	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// UncoveredWaits returns a note's own roots that wait for something else now, and will then need an approval.
func UncoveredWaits(in Input) []string { return uncoveredWaits(in.Story.Own(in.Report)) }

func uncoveredWaits(r report.Report) (roots []string) {
	if r.Stage != report.Apply || r.Status != report.Waiting && r.Status != report.Failed {
		return nil
	}
	for _, m := range r.Members {
		c, _ := coverOf(r, m)
		waits := slices.Contains([]record.Cause{record.Frozen, record.After, record.Dependency, record.NotStarted, record.Failed, record.Cancelled}, m.Cause)
		if _, atGate := r.LaterOf(m); c.Status == report.Uncovered && c.Code != cover.CodeHeld && waits && !atGate && !m.IsHole() {
			roots = append(roots, m.Member)
		}
	}
	return roots
}

// uncoveredNotice warns that some roots will still need an approval when their current wait ends.
func uncoveredNotice(r report.Report) []string {
	roots := uncoveredWaits(r)
	if len(roots) == 0 {
		return nil
	}
	notice := "**" + capital(subjects(roots)) + "also needs an approval**, so it will not apply by itself. This note will have the line once nothing else stops it."
	for _, c := range r.Green.Cover {
		if c.Code == cover.CodeInvalid && slices.Contains(roots, c.Member) { // it had one, so say what became of that
			return []string{notice + " For " + Inline(c.Member) + ", " + uncoveredReason(c) + "."}
		}
	}
	return []string{notice}
}
