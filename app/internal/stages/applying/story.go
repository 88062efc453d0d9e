package applying

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/app/internal/rules/story"
	"github.com/chant-bot/chant/engine/report"
)

// StoryRun returns what a merge's story needs to know of an apply.
func StoryRun(a *Apply, running bool) story.Run {
	run := story.Run{Range: RangeOf(a), Report: a.Total(), Stops: a.Stops, ByRoot: a.byRoot(), Running: running}
	if running && Admits(a) {
		run.Reserved = Reserved(a)
	}
	if running && len(a.Stops)+len(run.Reserved) > 0 { // some merges may have applied, or know why they wait
		now := *a
		now.Report = a.SoFar()
		now.reportStops()
		now.reportCancelledSteps(nil)
		run.Report = now.withFinishedPlans()
	}
	for _, p := range a.Later {
		if p.Set != nil && p.Set.Document != nil {
			run.Later = append(run.Later, p.Set.Document)
		}
	}
	return run
}

// Passed returns the pull requests for which a running apply has nothing left to do, while it continues for others.
func Passed(a *Apply) (pulls []int) {
	if !Admits(a) || len(a.Merges) < 2 {
		return nil
	}
	run := story.Run{Range: RangeOf(a), Reserved: Reserved(a)}
	for _, m := range run.Merges {
		if m.PR != nil && run.HasPassed(m) {
			pulls = append(pulls, *m.PR)
		}
	}
	return pulls
}

// Untouched reports whether one of an apply's merges is recorded as changing nothing in its environment.
func Untouched(a *Apply, commit string) bool {
	m := a.mergeAt(commit)
	return m != nil && m.Status == string(report.Nothing)
}

// AsTold returns a copy of an apply, for display, that has a story's report and only the gates of roots that it offers.
func AsTold(a *Apply, s story.Story) *Apply {
	told := *a
	told.Report = s.Report
	told.RootGates = slices.DeleteFunc(slices.Clone(a.RootGates), func(p *Pass) bool {
		return !slices.ContainsFunc(s.Report.Rounds, func(r report.Round) bool { return r.Gate == p.Asked.Gate })
	})
	if s.Finished || s.Report.Status != a.Report.Status { // these are about other roots
		told.Open, told.Cancelled, told.Waits = nil, "", ""
	}
	if s.Finished {
		told.Stops = nil
	}
	return &told
}

// AppliedEarlier reports whether earlier applies by root left nothing of a merge for this one.
func AppliedEarlier(a *Apply, commit string) bool {
	r := RangeOf(a)
	reached := slices.ContainsFunc(a.Members, func(member string) bool { return r.HasApplied(member, commit) })
	return reached && !slices.Contains(r.Carried(a.Members...), commit)
}

// Pulls returns the pull requests that an apply's result is about, and apart from them those that it
// has applied in full although other roots are stopped.
func Pulls(a *Apply) (pulls, applied []int) {
	for _, m := range cmp.Or(a.Report.Green, &report.Green{}).Merges {
		switch {
		case m.PR == nil || AppliedEarlier(a, m.Commit):
		case a.Pending != nil && !slices.Contains(a.Pending, m.Commit):
			applied = append(applied, *m.PR)
		default:
			pulls = append(pulls, *m.PR)
		}
	}
	return pulls, applied
}
