package pullview

import (
	"testing"

	"github.com/chant-bot/chant/app/internal/dev/offertest"
	"github.com/chant-bot/chant/app/internal/stages/applying/runview"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/report"
)

func TestAnOpenPullRequestShowsAllThatItOffers(t *testing.T) {
	t.Parallel()
	w := offertest.At(t, applygates.Main)
	in := note.Input{Report: w.Report}
	in.Report.Stage = report.Plan
	in.Report.Status = report.Planned
	in.Report.Approval.Includes = w.Report.Green.Merges
	in.Report.Green = nil
	in.Story.Inherited = runview.AskedAt(w.Apply, w.Gate).Origins.Parts
	delete(in.Story.Inherited, note.Part{Root: "app"})
	delete(in.Story.Inherited, report.PartOf(changeset.Entry{Member: "app", Address: "app.size"}))
	w.CheckOrigins(t, "the note", note.Render(in, note.Limit(engine.GitHub)))
	g := AskedGate(in)
	w.CheckOrigins(t, "a list of gates", g.Notices+g.Approve)
	w.CheckOrigins(t, "the call of an approver", note.ActNow(in, "lead", "")+w.Line)
}
