package runview

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/stages/applying"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/story"
)

// ToldRange is [applying.RangeOf] adjusted for display. If a root's state moved here from a removed environment, the
// merges that it applied there count as applied, so that notes do not attribute the move to them.
func ToldRange(a *applying.Apply) rootstate.Range {
	r := applying.RangeOf(a)
	if a.Set == nil {
		return r
	}
	ahead := map[string]string{}
	for name, m := range a.Set.Members {
		if m != nil && m.AheadBefore != "" {
			ahead[name] = m.AheadBefore
		}
	}
	maps.Copy(ahead, r.Ahead)
	r.Ahead = ahead
	return r
}

// StoryRun returns what package story needs to describe an apply on one pull request.
func StoryRun(a *applying.Apply, running bool) story.Run {
	told := story.Run{Range: ToldRange(a), Report: Total(a), Stops: a.Stops, ByRoot: a.ByRoot(), Running: running}
	if running && applying.Admits(a) {
		told.Reserved = applying.Reserved(a)
	}
	if running && len(a.Stops)+len(told.Reserved) > 0 { // show the results so far: some merges are done or stopped
		told.Report = withFinishedPlans(a, applying.SoFarWithStops(a))
	}
	for _, p := range a.Later {
		if p.Set != nil && p.Set.Document != nil {
			told.Later = append(told.Later, p.Set.Document)
		}
	}
	return told
}

// Passed returns the pull requests for which a running apply has nothing left to do. It still runs for others.
func Passed(a *applying.Apply) (pulls []int) {
	if !applying.Admits(a) || len(a.Merges) < 2 {
		return nil
	}
	told := story.Run{Range: ToldRange(a), Reserved: applying.Reserved(a)}
	for _, m := range told.Merges {
		if m.PR != nil && told.HasPassed(m) {
			pulls = append(pulls, *m.PR)
		}
	}
	return pulls
}

// Untouched reports whether one of an apply's merges is recorded as changing nothing in its environment.
func Untouched(a *applying.Apply, commit string) bool {
	m := a.MergeAt(commit)
	return m != nil && m.Status == string(report.Nothing)
}

// AsTold returns a copy of an apply, for display, that is limited to what concerns one pull request.
func AsTold(a *applying.Apply, s story.Story) *applying.Apply {
	told := a.ShownWith(s.Report)
	told.Gates = told.Gates.Without(func(g applying.AskedGate) bool {
		isOffered := slices.ContainsFunc(s.Report.Rounds, func(r report.Round) bool { return r.Gate == g.Name })
		return g.Kind == applygates.Root && !isOffered
	})
	if s.Finished || s.Report.Status != a.Status { // the next fields are then about other pull requests' roots
		told.Open = nil
		told.Cancelled = ""
		told.Waits = ""
	}
	if s.Finished {
		told.Stops = nil
	}
	return told
}

// AppliedEarlier reports whether earlier applies had already applied a merge to all its roots.
func AppliedEarlier(a *applying.Apply, commit string) bool {
	r := applying.RangeOf(a)
	reached := slices.ContainsFunc(a.Members, func(member string) bool { return r.HasApplied(member, commit) })
	return reached && !slices.Contains(r.Carried(a.Members...), commit)
}

// Pulls returns the pull requests that an apply's result concerns. applied are those that it has applied in full,
// although other roots are stopped.
func Pulls(a *applying.Apply) (pulls, applied []int) {
	for _, m := range a.Included {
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
