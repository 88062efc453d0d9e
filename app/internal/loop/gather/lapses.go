package gather

import (
	"context"
	"slices"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/report"
)

// Lapses corrects the report of a stopped run after an approval that it relied on was revoked or dismissed. It is stored
// beside the run, because pages do not ask the forge.
type Lapses struct {
	Run    int64          `json:"run"`
	Saves  int64          `json:"saves"`
	Merges []report.Merge `json:"merges"`
	Cover  []report.Cover `json:"cover"`
}

// LapsesFact stores the Lapses of an environment and project.
func LapsesFact(env, projectName string) hosting.Fact[Lapses] {
	return hosting.NewFact[Lapses]("lapses", env, projectName)
}

// In returns a run with the corrections, if they are for it. The result is only for display, and must not be resumed.
func (l Lapses) In(run hosting.Run) hosting.Run {
	if l.Run != run.ID || l.Saves != run.Saves || len(l.Merges) == 0 || run.Apply.Report.Green == nil {
		return run
	}
	shown := run.Apply.Report
	shown.Green = new(*shown.Green)
	shown.Green.Merges = slices.Clone(l.Merges)
	shown.Green.Cover = slices.Clone(l.Cover)
	run.Apply = run.Apply.ShownWith(shown)
	return run
}

// withoutLapsed checks the approvals that the merge's stopped run relied on, and stores what has changed.
func (m *merge) withoutLapsed(ctx context.Context) (hosting.Run, error) {
	run := m.run
	shown, err := applying.WithoutLapsed(ctx, m.Stage, m.client, m.snap, run.Apply, *m.facts.Record)
	if err != nil || shown == run.Apply {
		return run, err
	}
	run.Apply = shown
	l := Lapses{Run: run.ID, Saves: run.Saves, Merges: shown.Report.Green.Merges, Cover: shown.Report.Green.Cover}
	return run, LapsesFact(m.at.Env.Name, m.at.Project).Save(ctx, m.Facts, m.client.Repo, l)
}
