package mergestatus

import (
	"maps"
	"slices"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
)

// Status is the apply status of a commit of a branch.
type Status struct{ Outcome, Summary, URL string }

// continued is the summary of a commit whose apply a later commit has taken over. It does not name the later commit, so
// that the status is not posted again for each new one.
const continued = "continued by the apply of a later commit"

// IncludedIn is the status of a commit that a later one has applied.
func IncludedIn(commit string) Status {
	return Status{Outcome: note.Success, Summary: "included in the apply of " + project.Short(commit)}
}

// Overtaken is what has become of a merge that the complete apply of a later commit has passed.
type Overtaken struct {
	Record *record.Merge
	// Undone and Missed are as in [Account] and [Merge].
	Undone bool
	Missed []string
}

// Status returns the status of the merge's commit. applied is the later commit.
func (o Overtaken) Status(applied string) Status {
	s := done(Applied, IncludedIn(applied).Summary)
	switch {
	case len(o.Missed) > 0:
		s = Merge{Record: o.Record, Missed: o.Missed}.leftOut(s)
	case o.Undone:
		s = Account{Run: Run{Report: report.Report{Head: applied}}, Undone: true}.Standing()
	}
	return Status{Outcome: s.Outcome, Summary: s.Summary}
}

// Commits is the input for deriving the apply statuses of unfinished commits, in one environment and project.
type Commits struct {
	Place

	// Line is the mainline, newest first, and Head the commit of the newest run.
	Line []string
	Head string
	// Runs has, by commit, the statuses of the newest run, of older runs that are still active, and of an apply that is
	// about to start.
	Runs map[string]Status
	// Tracked are the commits whose apply status had not succeeded before. Stored has the last known states of their
	// merges.
	Tracked []string
	Stored  []Entry
	// Included are the merges in the newest run, if that has stopped. They may never have had a run of their own.
	Included []string
	// Overtaken has the older commits, if the newest run has succeeded.
	Overtaken map[string]Overtaken
}

// Statuses returns the status to show on each commit, and the next value of Tracked. If the newest run is of a later
// commit, an older commit shows the state of its own merge.
func (c Commits) Statuses() (all map[string]Status, tracked []string) {
	all = maps.Clone(c.Runs)
	head := slices.Index(c.Line, c.Head)
	merges := indexOf(c.Stored)
	// The newest run has stopped to wait, and does not know of a check that has failed since.
	failedSince := func(e Entry) bool { return e.Merge == c.Head && e.Reason == ReasonChecksFailed }
	if own, found := merges.find(c.Place, failedSince); found && all[c.Head].Outcome == note.Pending {
		all[c.Head] = Status{Outcome: own.Outcome, Summary: own.Summary, URL: own.URL}
	}
	waits := func(commit string) bool {
		_, found := merges.find(c.Place, func(e Entry) bool { return e.Merge == commit && !e.Done() && e.Reason != ReasonApplying })
		return found
	}
	for _, commit := range lists.Union(c.Tracked, slices.DeleteFunc(slices.Clone(c.Included), func(commit string) bool { return !waits(commit) })) {
		position := slices.Index(c.Line, commit)
		if _, hasRun := c.Runs[commit]; hasRun || position < 0 {
			continue
		}
		own, known := merges.find(c.Place, func(e Entry) bool { return e.Merge == commit })
		switch {
		case head < 0 || position < head: // the newest run does not include this commit
			tracked = append(tracked, commit)
		case c.Runs[c.Head].Outcome == note.Success:
			included := c.Overtaken[commit].Status(c.Head)
			included.URL = c.Runs[c.Head].URL
			all[commit] = included
		case known && own.Reason != ReasonApplying:
			all[commit] = Status{Outcome: own.Outcome, Summary: own.Summary, URL: own.URL}
		default:
			all[commit] = Status{Outcome: note.Pending, Summary: continued}
		}
	}
	for _, commit := range slices.Sorted(maps.Keys(all)) {
		if all[commit].Outcome != note.Success {
			tracked = append(tracked, commit)
		}
	}
	return all, tracked
}
