package simulation

import (
	"slices"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
	"github.com/chant-bot/chant/engine/run"
)

// This file writes the records of merges and of changes, as recording and applying do.

// recordMerge runs before the commit is added.
func (w *world) recordMerge(e *environment, c *commit) record.Merge {
	m := record.Merge{Env: e.Name, Commit: c.id, PR: new(len(w.commits)), Status: string(report.Nothing), Changed: e.changedBy(c)}
	if len(m.Changed) == 0 {
		return m
	}
	m.Status = string(report.Planned)
	if i := slices.IndexFunc(e.approvals, func(a *approval) bool { return a.Commit == c.id }); i >= 0 {
		m.ApprovedSources = e.approvals[i].Sources
	}
	base, _ := w.applyFacts(e, w.tip())
	roots := withReaders(m.Changed)
	if slices.Contains(roots, "app") && len(base.Carried("net")) > 0 {
		roots = lists.Union([]string{"net"}, roots)
	}
	side := w.plan(c.files, roots)
	plan := lineage.Plan{Doc: side.Doc, Sources: side.Sources, Changed: m.Changed, Base: base.Range, Runs: e.changesAt(base.Commits)}
	plan.Waiting = map[string][]changeset.Entry{}
	var waiting []changeset.Entry
	for _, r := range e.runs {
		if commit := r.facts.Commit; slices.Contains(base.Commits, commit) {
			plan.Waiting[commit] = append(plan.Waiting[commit], r.waiting()...)
		}
		if slices.Contains(base.Commits, r.facts.Commit) && !base.HasApplied("app", r.facts.Commit) {
			waiting = append(waiting, r.waiting()...)
		}
	}
	for _, entry := range side.Doc.Entries {
		same := func(other changeset.Entry) bool {
			return other.Member == entry.Member && other.Address == entry.Address && other.Attributes[0].After.Equal(entry.Attributes[0].After)
		}
		if slices.Contains(m.Changed, entry.Member) && (entry.Address != output || !slices.ContainsFunc(waiting, same)) {
			c.mayCause = append(c.mayCause, entry.Address)
		}
	}
	m.Own, _ = plan.Split()
	m.Readers = lineage.Readers(side.Doc)
	return m
}

func (e *environment) changesAt(commits []string) []record.Changes {
	return slices.DeleteFunc(slices.Clone(e.changes), func(c record.Changes) bool { return !slices.Contains(commits, c.Commit) })
}

// earlierChanges are those at the other commits of an apply's range.
func (e *environment) earlierChanges(a rootstate.Apply) []record.Changes {
	return e.changesAt(a.Commits[1:])
}

var outcomes = map[run.Status]record.Outcome{run.Applied: record.OutcomeApplied, run.Failed: record.OutcomeFailed, run.Unknown: record.OutcomeUnknown, run.Running: record.OutcomeUnknown}

func (x *execution) changes(ended bool) record.Changes {
	all := record.Changes{Env: x.env.Name, Commit: x.commit.id, Timestamp: x.end.StartedAt, Ended: ended}
	remaining := lineage.Remaining(x.facts.Range, x.env.earlierChanges(x.facts))
	for _, name := range x.roots {
		m := x.state.Members[name]
		if outcomes[m.Status] == "" || m.Started == 0 {
			continue
		}
		root := record.RootChanges{Root: name, Outcome: outcomes[m.Status]}
		for _, entry := range x.side.Doc.EntriesOf(name) {
			c := record.ResourceChange{Address: entry.Address, Action: string(entry.Action)}
			c.Pulls, _ = lineage.Pulls(remaining, report.PartOf(entry))
			if m.Status == run.Failed {
				c.Outcome = record.OutcomeNotStarted
			}
			if m.Status == run.Failed && slices.Contains(x.done[name], entry.Address) {
				c.Outcome = record.OutcomeApplied
			}
			x.judgeCredit(c)
			root.Resources = append(root.Resources, c)
		}
		all.Roots = append(all.Roots, root)
	}
	return all
}
