package note

import (
	"slices"

	"github.com/chant-bot/chant/engine/report"
)

// Awaited returns the listed people and teams whose approval or waiver a note asks for, as their lists spell them.
func Awaited(in Input) (entries []string) {
	needs := in.Ask.Missing
	if in.Report.Stage == report.Plan {
		needs = in.Report.Approval.Missing
	}
	for _, n := range needs {
		entries = append(entries, n.Owners...)
	}
	if _, asks := AskedLine(in); asks || len(needs) > 0 {
		entries = append(entries, in.Ask.Approvers...)
	}
	slices.Sort(entries)
	return slices.Compact(entries)
}
