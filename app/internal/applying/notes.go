package applying

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/gating"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/report"
)

// Asked are the plans that the gates of rounds and waves were asked for, which
// whoever approves one has to see. The report has the plan of the whole apply alone.
func (a *Apply) Asked() []note.Asked {
	var out []note.Asked
	for _, p := range a.Further() {
		if p.Asked != nil {
			out = append(out, note.Asked{Gate: p.Asked.Gate, Document: p.Set.Document, RunsCode: p.Set.RunsCode(), Details: p.Set.Details()})
		}
	}
	return out
}

// Ask is who may open the gate that an apply waits at: with the review rule nobody who
// wrote a change it carries, and at a round or a wave only who reviewed one.
func (a *Apply) Ask(p gating.Policy) note.Ask {
	ask := note.Ask{MinApprovals: p.Env.MinApprovals, Approvers: p.Env.Approvers, Unenforced: p.Refuse}
	if rule := a.greenRule(); rule != nil {
		ask.Review = a.Report.Status == report.Waiting
		ask.Excluded = slices.Concat(rule.Authors, rule.Unresolved)
		slices.Sort(ask.Excluded)
		ask.Excluded = slices.Compact(ask.Excluded)
	}
	return ask
}
