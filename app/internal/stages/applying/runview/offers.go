package runview

import (
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/comments/changes"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/report"
)

// OfferAt returns the `chant approve` command for one of an apply's gates, with the plan to show beside it. g must have
// its Plan.
func OfferAt(a *applying.Apply, g applying.GatedPlan) note.Offer {
	return note.NewOffer(applying.LineAt(a, g), AskedAt(a, g))
}

// AskedAt returns the plan at one of an apply's gates, with the merges that caused its notable changes.
func AskedAt(a *applying.Apply, g applying.GatedPlan) note.Asked {
	asked := note.Asked{Gate: g.Name, Document: g.Plan.Document, RunsCode: g.Plan.RunsCode(), Details: g.Plan.Details()}
	if a.Correction != nil || asked.Document == nil { // a correction is from no merge
		return asked
	}
	included := ToldRange(a)
	parts := map[note.Part][]report.Merge{}
	add := func(part note.Part) {
		for _, m := range lineage.Authors(included, part) {
			parts[part] = append(parts[part], report.Merge{Commit: m.Commit, PR: m.PR})
		}
	}
	for _, m := range asked.Document.Members {
		add(note.Part{Root: m.Member})
	}
	for _, e := range asked.Document.Entries {
		_, runsCode := asked.RunsCode[e.Member]
		plain := !e.Importing && (e.Action == changeset.Create || e.Action == changeset.Update)
		if changes.Changing(e) && (!plain || runsCode || len(asked.Document.SideEffects) > 0) {
			add(report.PartOf(e))
		}
	}
	asked.Origins = note.Origins{Parts: parts, Approvals: a.Included, Holds: a.Holds}
	return asked
}
