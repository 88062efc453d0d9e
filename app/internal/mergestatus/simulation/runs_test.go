package simulation

import (
	"cmp"
	"slices"

	"github.com/chant-bot/chant/app/internal/mergestatus"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
	"github.com/chant-bot/chant/engine/story"
)

// storedRun is what a server stores of an apply. This file reports it as applying does.
type storedRun struct {
	facts   rootstate.Apply
	roots   []string
	side    cover.Side
	covered cover.Report
	stops   rootstate.Stops
	// refused is set if an apply of all roots together waits at its gate. execution is nil if the apply did not start.
	refused   bool
	execution *execution
	// round is the plan of app, once that waits for a round.
	round *changeset.Document
}

func (r *storedRun) isRunning() bool {
	return r.execution != nil && slices.Contains(r.execution.env.running, r.execution)
}

// gated returns the roots whose first plan waits at a gate.
func (r *storedRun) gated() []string {
	if r.refused {
		return r.roots
	}
	return slices.DeleteFunc(slices.Clone(r.roots), func(root string) bool {
		i := slices.IndexFunc(r.covered.Members, func(v cover.Verdict) bool { return v.Member == root })
		return !r.facts.ByRoot || !r.facts.NeedsApproval(r.covered.Members[i])
	})
}

// gateOf returns the roots in the plan of the gate that a root waits at. It is empty if there is no such gate.
func (r *storedRun) gateOf(root string) []string {
	switch {
	case r.refused:
		return r.roots
	case slices.Contains(r.gated(), root), r.round != nil && root == "app":
		return []string{root}
	}
	return nil
}

// waiting returns the changes in the plans at its gates.
func (r *storedRun) waiting() (entries []changeset.Entry) {
	for _, root := range r.gated() {
		entries = append(entries, r.side.Doc.EntriesOf(root)...)
	}
	return append(entries, cmp.Or(r.round, &changeset.Document{}).Entries...)
}

// shownStops returns the stops to display. An apply of all roots together shows none while it waits at its gate.
func (r *storedRun) shownStops() rootstate.Stops {
	switch {
	case r.facts.ByRoot:
		return r.stops
	case r.refused:
		return nil
	}
	return r.stops.Waits()
}

// standingFacts converts the run to a mergestatus.Run, without the field Shown.
func (r *storedRun) standingFacts() mergestatus.Run {
	facts := mergestatus.Run{Report: r.planReport(), Stops: r.shownStops(), Running: r.isRunning()}
	for _, root := range r.gated() {
		facts.Gates = append(facts.Gates, mergestatus.Gate{Name: gateName, Main: true, Roots: []string{root}})
		if !r.refused {
			facts.Report.Rounds = append(facts.Report.Rounds, report.Round{Roots: true, Component: root, Status: report.WaveWaiting, Members: []report.RoundMember{{Member: root}}})
		}
	}
	if r.round != nil {
		facts.Gates = append(facts.Gates, mergestatus.Gate{Name: "round", Roots: []string{"app"}})
		facts.Report.Rounds = append(facts.Report.Rounds, report.Round{Round: 2, Status: report.WaveWaiting, Members: []report.RoundMember{{Member: "app"}}})
	}
	switch {
	case r.refused:
		facts.Report.Status = report.Refused
		facts.Report.Refusal = report.NotApproved
	case r.execution == nil:
		facts.Report.Status = report.Waiting
	default:
		r.execution.addProgress(&facts)
	}
	for i, m := range facts.Report.Members {
		row := &facts.Report.Members[i]
		row.Cause = facts.Stops[m.Member].Cause
		if row.Cause != "" && m.Status == report.MemberPlanned {
			row.Status = report.MemberHeld
		}
	}
	return facts
}

func (r *storedRun) planReport() report.Report {
	planned := report.Report{Stage: report.Apply, Head: r.facts.Commit, Status: report.Planned, ChangeSet: r.side.Doc, Green: &report.Green{Commit: r.facts.Commit}}
	for _, v := range r.covered.Members {
		m := report.Member{Member: v.Member, Component: v.Member, Status: report.MemberPlanned}
		if isHole(r.side, v.Member) {
			m.UnknownInputs = []report.UnknownInput{{From: "net", Output: output}}
		}
		planned.Members = append(planned.Members, m)
		planned.Green.Cover = append(planned.Green.Cover, report.Cover{Member: v.Member, Status: report.CoverStatus(v.Status), Code: v.Code})
	}
	return planned
}

func (x *execution) addProgress(facts *mergestatus.Run) {
	facts.Report.Take(run.Passes{&x.state})
	switch {
	case facts.Running:
		facts.Report.Status = report.Planned
	case x.died: // it has recorded no stop, so only a request starts the next apply
		facts.Stops = nil
		facts.Report.Status = report.Failed
	case x.end.Cancelled != "" && !facts.Succeeded():
		facts.Cancelled = x.end.Cancelled
		facts.Report.Cancelled = x.end.Cancelled
		facts.Report.Status = report.Failed
	default:
		facts.Restarts = x.mustRestart()
	}
}

func (r *storedRun) storyFacts(e *environment, facts mergestatus.Run) story.Run {
	told := story.Run{Range: r.facts.Range, Report: facts.Report, Stops: facts.Stops, ByRoot: r.facts.ByRoot, Running: facts.Running, Earlier: e.earlierChanges(r.facts)}
	if r.round != nil {
		told.Later = []*changeset.Document{r.round}
	}
	if told.Running && told.ByRoot {
		told.Reserved = rootstate.Reserved(run.Passes{&r.execution.state}, r.stops)
	}
	return told
}

// account is what the run says about one merge.
func (r *storedRun) account(e *environment, past story.Past) mergestatus.Account {
	facts := r.standingFacts()
	s := story.Tell(past, r.storyFacts(e, facts))
	if s.Finished || s.Report.Status != facts.Report.Status {
		facts.Cancelled = ""
	}
	if s.Finished {
		facts.Stops = nil
	}
	facts.Gates = slices.DeleteFunc(facts.Gates, func(g mergestatus.Gate) bool {
		return g.Main && r.facts.ByRoot && !slices.Contains(s.Gated, g.Roots[0])
	})
	facts.Running = s.Applying
	facts.Report = s.Report
	facts.Shown = note.Input{Report: s.Report, Story: mergestatus.NoteStory(s)}
	return mergestatus.AccountOf(facts, s)
}
