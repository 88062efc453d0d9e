package httpd

import (
	"slices"

	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/app/reports"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/run"
)

// hidesChanges reports whether a run with this status may have changed resources, although the status does not say so.
func hidesChanges(status string) bool {
	return status != string(report.Applied) && status != string(run.Running)
}

// unfinished returns the runs whose changes a page has to add.
func unfinished(runs []storage.ListedRun) []storage.ListedRun {
	return slices.DeleteFunc(slices.Clone(runs), func(run storage.ListedRun) bool { return !hidesChanges(run.RunSummary.Status) })
}

// withChanges appends what a run changed to its one-line verdict, unless its status already says that.
func withChanges(verdict, status string, roots changelog.Roots, words wording) string {
	if len(roots) == 0 || !hidesChanges(status) {
		return verdict
	}
	return joinKnown(". This run ", verdict, words.text(roots.String()))
}

// statusWith adds to a status that the run has partly applied, for a list with no room for a verdict.
func statusWith(status string, roots changelog.Roots) string {
	switch {
	case len(roots) == 0:
		return status
	case roots.Certain():
		return status + ", partly applied"
	}
	return status + ", possibly partly applied"
}

func apiChanged(roots changelog.Roots, words wording) []api.Changed {
	all := make([]api.Changed, len(roots))
	for i, r := range roots {
		all[i] = api.Changed{Root: note.Plain(r.Root), Outcome: string(r.Outcome), Done: r.Done, Possible: r.Possible, Approvers: apiNames(words.names(r.Approvers))}
	}
	return all
}

// reportedVerdict names the op of an external run, and what its report says that it changed.
func reportedVerdict(b reports.Body) string {
	rep := b.SoFar()
	inRound := map[string]bool{}
	for _, round := range rep.Rounds {
		for _, m := range round.Members {
			inRound[m.Member] = inRound[m.Member] || round.Round > 1
		}
	}
	var started []record.RootChanges
	for _, m := range rep.Members {
		switch {
		case m.Status == report.MemberFailed && m.Cause == "" && !m.Moved:
			started = append(started, record.RootChanges{Root: m.Member, Outcome: record.OutcomeFailed, Resources: m.Resources})
		case m.Status != report.MemberApplied:
		case rep.ChangeSet == nil, inRound[m.Member]: // the report does not have the plan that it applied
			started = append(started, record.RootChanges{Root: m.Member, Outcome: record.OutcomeUnknown})
		case !cover.Nothing(rep.ChangeSet, m.Member, true):
			root := record.RootChanges{Root: m.Member, Outcome: record.OutcomeApplied}
			for _, e := range rep.ChangeSet.EntriesOf(m.Member) {
				root.Resources = append(root.Resources, applying.ChangesOf(e)...)
			}
			started = append(started, root)
		}
	}
	return withChanges(b.Run.Op, b.Status(), changelog.RootsOf(started), wording{})
}
