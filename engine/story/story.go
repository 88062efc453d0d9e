// Package story says what has become of a pull request's changes in an apply that may include other merges too. Apart
// from [Reviewed], which decides whether a review approves a plan, it only decides what is shown. It does no I/O.
// Start at [Tell].
//
// It uses these terms:
//
//   - A merge's own changes and roots are those that its pull request caused. The others are inherited.
//   - A change is shared if several merges contributed to it.
//   - A stop is the recorded reason why an apply left a root unapplied.
//   - A round is a further plan and approval during an apply. A wave is a set of roots that can apply together.
//   - The note is chant's comment on the pull request.
package story

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/credit"
	"github.com/chant-bot/chant/engine/lineage"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/rootstate"
)

// Part is a change or a root in a plan.
type Part = report.Part

// Run is the newest apply that includes a merge. It has planned its roots.
type Run struct {
	rootstate.Range

	Report report.Report
	// Later are the plans of its rounds and waves, and Stops has the roots that it did not start.
	Later []*changeset.Document
	Stops map[string]record.Stop
	// ByRoot reports that roots advance separately. Otherwise any stopped root stops all.
	ByRoot, Running bool
	// Reserved has the roots that a running apply may still change, if roots apply separately.
	Reserved []string
	// Earlier are the runs at the other commits of the range.
	Earlier []record.Changes
}

// HasPassed reports whether the run continues only with roots that a merge cannot affect.
func (r Run) HasPassed(m record.Merge) bool {
	return len(r.Reserved) > 0 && !r.Carries(m, r.Reserved...)
}

// Story is a run as it concerns one merged pull request.
type Story struct {
	// Finished reports that each of the pull request's changes is applied or superseded. Report then has nothing else.
	Finished bool
	// Applying reports that the run is in progress, and may reach a root of the pull request.
	Applying bool
	// Report has the status of the pull request's roots, and only the gates that they wait at.
	Report report.Report
	Others lineage.Others
	// Credits says who approved the changes that have run, and when they applied.
	Credits credit.Roots
	// Settled are the pull request's changes that are no longer planned, and so are not in Report.
	Settled []Settled
	// Left are the pull request's roots that have not finished.
	Left []string
	// Gated are the roots for whose gates the note shows an approve line.
	Gated    []string
	Blockers []Blocker
	// OnlyBlocked reports that the pull request's roots wait only for the roots of other merges.
	OnlyBlocked bool
	// AlsoApproved has, for each gate, the other merges that lack an approval and would get one there.
	AlsoApproved map[string][]record.Merge
}

// Blocker is another merge's root that keeps a pull request from applying.
type Blocker struct {
	Root   string
	Merges []record.Merge
	Stop   record.Stop
}

// teller has the working state of Tell.
type teller struct {
	Past

	run    Run
	others lineage.Others
	passed bool
	// planned has the changes of the run's plans by root.
	planned map[string][]changeset.Entry
}

// Tell returns what has become of a merged pull request's changes in a run.
func Tell(past Past, run Run) Story {
	t := teller{Past: past, run: run, others: lineage.Others{}, planned: map[string][]changeset.Entry{}}
	if i := slices.IndexFunc(run.Merges, func(m record.Merge) bool { return m.Commit == past.Merge.Commit }); i >= 0 {
		t.Merge = run.Merges[i] // with the present names of its roots
	}
	t.run.Range = lineage.Remaining(run.Range, run.Earlier)
	t.passed = run.HasPassed(t.Merge)
	for _, doc := range append([]*changeset.Document{run.Report.ChangeSet}, run.Later...) {
		for _, e := range doc.Entries {
			if lineage.Changing(e) {
				t.planned[e.Member] = append(t.planned[e.Member], e)
			}
		}
	}
	var left []report.Member
	ran := false
	for _, m := range run.Report.Members {
		switch {
		case !t.attribute(m):
		case !t.isFinished(m):
			left = append(left, m)
		case m.Status == report.MemberApplied && t.coverOf(m.Member) != report.NothingDue:
			ran = true
		case t.passed && slices.Contains(t.Merge.Changed, m.Member): // the ledger does not have its result yet
			ran = true
		}
	}
	t.run.Report = t.creditOwn(run.Report)
	if len(left) > 0 {
		return t.unfinished(left)
	}
	return t.finished(ran)
}

// attribute records in t.others the parts of a root that are from other merges, and reports whether the root is the
// merge's own.
func (t teller) attribute(m report.Member) (own bool) {
	root := m.Member
	done := t.run.HasApplied(root, t.Merge.Commit)
	// If an earlier run finished the root for this merge, this run includes the root only because of a later merge.
	finishedEarlier := done
	if at := t.finishedAt(root); at != "" {
		finishedEarlier = at != t.run.Report.Head
	}
	unknown := t.mayHaveUnlisted(root)
	var from []record.Merge
	for _, e := range t.planned[root] {
		part := report.PartOf(e)
		authors := lineage.Authors(t.run.Range, part)
		orphan := len(authors) == 0 && t.takesOrphans()
		mine := unknown || lineage.Includes(authors, t.Merge) || orphan
		if done {
			mine = t.hasApplied(e)
		}
		if !mine {
			t.others[part] = authors
			from = lineage.Join(from, authors)
			continue
		}
		own = true
		if done {
			continue
		}
		if len(authors) <= 1 { // a root that it reads may have changed since that run
			finishedEarlier = false
		}
		t.others.Share(part, t.without(lineage.Listing(t.run.Range, part)))
	}
	switch {
	case finishedEarlier:
		own = false
	case !own && !done:
		own = t.ownsWithoutChange(m, from)
	}
	if !own {
		if len(from) == 0 {
			from = lineage.Closest(t.run.Range, root)
		}
		t.others[Part{Root: root}] = t.without(from)
	} else if len(t.run.Report.Details[root].Outputs) > 0 {
		t.others.Share(report.OutputsOf(root), t.without(lineage.Closest(t.run.Range, root)))
	}
	return own
}

// ownsWithoutChange reports whether an unapplied root is the merge's own although none of its planned changes is.
// from are the merges that those changes come from.
func (t teller) ownsWithoutChange(m report.Member, from []record.Merge) bool {
	root := m.Member
	near := lineage.Closest(t.run.Range, root)
	emptyOrEdited := len(t.planned[root]) == 0 || slices.Contains(t.Merge.Changed, root)
	switch {
	case lineage.Includes(lineage.Causes(t.run.Range, root), t.Merge): // it changes an output that the root reads
		return true
	case t.mayHaveUnlisted(root), lineage.Includes(near, t.Merge) && emptyOrEdited:
		return true
	case m.IsHole():
		orphan := len(near) == 0 && t.takesOrphans()
		return t.run.Carries(t.Merge, root) || orphan
	}
	return len(near)+len(from) == 0 && t.takesOrphans()
}

// mayHaveUnlisted reports whether the merge may have changed a root, and its record does not say how. A later
// merge then lists those changes as its own.
func (t teller) mayHaveUnlisted(root string) bool {
	roots, known := rootstate.ChangedRoots(t.Merge)
	mayHaveChanged := !known || slices.Contains(roots, root)
	return t.Merge.Own == nil && mayHaveChanged
}

// without removes the pull request's own merge.
func (t teller) without(merges []record.Merge) []record.Merge {
	return slices.DeleteFunc(merges, func(m record.Merge) bool { return m.Commit == t.Merge.Commit })
}

// creditOwn makes the report name this merge's own approval for each root that a later pull request's approval covers only
// because that pull request's plan inherited the change.
func (t teller) creditOwn(r report.Report) report.Report {
	if r.Green == nil {
		return r
	}
	i := slices.IndexFunc(r.Green.Merges, func(m report.Merge) bool { return m.Commit == t.Merge.Commit && m.PR != nil && m.Approved != nil })
	if i < 0 {
		return r
	}
	own := r.Green.Merges[i]
	byPull := false
	r.Green = new(*r.Green)
	r.Green.Cover = slices.Clone(r.Green.Cover)
	for i, c := range r.Green.Cover {
		if c.By != nil && c.By.Op == "" && t.Merge.ApprovedSources[c.Member] != "" {
			r.Green.Cover[i].By = &report.CoverBy{PR: *own.PR, Digest: *own.Approved}
			byPull = true
		}
	}
	coveredByOther := func(c report.Cover) bool {
		if c.Status != report.Covered || t.others.HasRoot(c.Member) {
			return false
		}
		return c.By == nil || c.By.PR != *own.PR
	}
	if byPull && len(r.Approval.ApprovedBy) > 0 && !slices.ContainsFunc(r.Green.Cover, coveredByOther) {
		r.Approval.ApprovedBy = own.ApprovedBy
	}
	return r
}

// takesOrphans reports whether changes that no merge explains count as this one's. Some note has to show them, so the
// newest merge gets them.
func (t teller) takesOrphans() bool { return t.run.Report.Head == t.Merge.Commit }

func (t teller) hasApplied(e changeset.Entry) bool {
	return slices.ContainsFunc(t.Runs, func(run record.Changes) bool {
		return slices.ContainsFunc(run.Roots, func(root record.RootChanges) bool {
			return root.Root == e.Member && slices.ContainsFunc(root.Resources, func(c record.ResourceChange) bool { return c.Address == e.Address && t.isOwn(c) })
		})
	}) && t.run.Stops[e.Member].Cause == ""
}

func (t teller) coverOf(root string) report.CoverStatus {
	if g := t.run.Report.Green; g != nil {
		if i := slices.IndexFunc(g.Cover, func(c report.Cover) bool { return c.Member == root }); i >= 0 {
			return g.Cover[i].Status
		}
	}
	return ""
}

func (t teller) isFinished(m report.Member) bool {
	switch status := t.run.Report.Status; {
	case status == report.Applied || status == report.Nothing:
		return true
	case t.stopOf(m).Cause != "" || t.run.Stops[m.Member].Cause != "":
		return false
	case t.run.Running:
		return t.passed && m.Status == report.MemberApplied && !slices.Contains(t.run.Reserved, m.Member)
	}
	if m.Status == report.MemberApplied {
		return true
	}
	idle := m.Status == report.MemberPlanned && t.coverOf(m.Member) == report.NothingDue
	if !idle {
		return false
	}
	return t.finishedAt(m.Member) != "" || !slices.Contains(t.Merge.Changed, m.Member)
}

// stopOf returns the reason that a root itself has to wait, or the zero Stop.
func (t teller) stopOf(m report.Member) record.Stop {
	r := t.run.Report
	stop := t.run.Stops[m.Member]
	later, _ := r.LaterOf(m)
	switch {
	case stop.Cause == record.Dependency || stop.Cause == record.NotStarted:
		return record.Stop{}
	case stop.Cause != "":
		return stop
	case m.Status == report.MemberPlanFailed:
		return record.Stop{Cause: record.PlanFailed}
	case m.Status == report.MemberFailed:
		return record.Stop{Cause: cmp.Or(m.Cause, record.Failed)}
	case later.Status == report.WaveWaiting, r.Status == report.Refused && t.coverOf(m.Member) == report.Uncovered:
		return record.Stop{Cause: record.NotApproved}
	}
	return record.Stop{}
}

func (t teller) finished(ran bool) Story {
	r := t.run.Report.Only(func(root string) bool { return !t.others.HasRoot(root) }, func(e changeset.Entry) bool { return !t.others.Has(e) })
	r.Rounds = slices.DeleteFunc(roundsOf(r.Rounds, names(r.Members)), func(round report.Round) bool { return round.Status == report.WaveWaiting })
	if r.Status != report.Applied && r.Status != report.Nothing {
		r.Refusal = ""
		r.Message = ""
		r.Cancelled = ""
		r.Resumed = nil
		r.Waves = slices.DeleteFunc(slices.Clone(r.Waves), func(w report.Wave) bool { return w.Status != report.WaveApplied })
		for i := range r.Members {
			r.Members[i].Status = report.MemberApplied
		}
	}
	if r.Green != nil {
		r.Green.Hotfixes = nil
	}
	r.Warnings = slices.DeleteFunc(r.Warnings, isAdvice)
	s := t.finish(r, ran, func(part Part) bool { return t.run.Running && t.isPlanned(part) })
	s.Others = t.others.OnlyShares()
	return s
}

// isAdvice reports whether a warning matters only before the apply.
func isAdvice(warning string) bool {
	endings := []string{rootstate.ApproveUntried, report.DestroyOrderAdvice, report.UnreviewedAdvice}
	return slices.ContainsFunc(endings, func(end string) bool { return strings.HasSuffix(warning, end) })
}

func (t teller) unfinished(left []report.Member) Story {
	s := Story{Report: t.withNotices(t.run.Report), Others: t.others, Left: names(left), Gated: names(left), Blockers: t.blockers(left), Credits: t.credits(false)}
	s.Applying = t.run.Running && slices.ContainsFunc(left, t.mayStillRun)
	s.OnlyBlocked = !s.Applying && len(s.Blockers) > 0 && !slices.ContainsFunc(left, func(m report.Member) bool { return t.stopOf(m).Cause != "" })
	for _, b := range s.Blockers {
		if !t.run.ByRoot || !slices.ContainsFunc(b.Merges, func(m record.Merge) bool { return m.PR != nil }) { // no other note has its gate
			s.Gated = append(s.Gated, b.Root)
		}
	}
	r := &s.Report
	r.Rounds = roundsOf(r.Rounds, lists.Union(slices.DeleteFunc(names(r.Members), t.others.HasRoot), s.Gated))
	s.AlsoApproved = t.alsoApproved(*r)
	if r.Green != nil {
		r.Green = new(*r.Green)
		r.Green.Hotfixes = slices.DeleteFunc(slices.Clone(r.Green.Hotfixes), func(h report.Hotfix) bool {
			return !slices.ContainsFunc(r.In([]string{h.Component}), func(m report.Member) bool { return slices.Contains(s.Gated, m.Member) || s.isBlockedBy(m.Member) })
		})
	}
	if status := t.statusOf(left, s); status != r.Status {
		r.Status = status
		r.Message = ""
		r.Cancelled = ""
	}
	s.Settled = slices.DeleteFunc(t.settled(t.isPending), func(c Settled) bool {
		return c.Fate == Applied && t.isPlanned(report.PartOf(c.Entry)) && !t.others.Has(c.Entry)
	})
	return s
}

// mayStillRun reports whether a running apply may yet change the result of an unfinished root.
func (t teller) mayStillRun(m report.Member) bool {
	failed := m.Status == report.MemberFailed && !m.Moved // if its state changed meanwhile, it is planned again
	blocked := m.Status == report.MemberBlocked && m.BlockedBy != ""
	stuck := failed || blocked
	ended := t.passed && stuck && !slices.Contains(t.run.Reserved, m.Member)
	return !ended && t.run.Stops[m.Member].Cause == ""
}

func (s Story) isBlockedBy(root string) bool {
	return slices.ContainsFunc(s.Blockers, func(b Blocker) bool { return b.Root == root })
}

func (t teller) isPlanned(part Part) bool {
	return slices.ContainsFunc(t.planned[part.Root], func(e changeset.Entry) bool { return report.PartOf(e) == part })
}

// isPending reports whether a change may still apply. In a root without a complete plan, any may.
func (t teller) isPending(part Part) bool {
	m, found := t.run.Report.ChangeSet.Member(part.Root)
	incomplete := m.Status == changeset.Failed || len(m.Holes) > 0
	if found && incomplete {
		return true
	}
	return t.isPlanned(part)
}

// statusOf returns the status of a run as it concerns some unfinished roots.
func (t teller) statusOf(left []report.Member, s Story) report.Status {
	status := t.run.Report.Status
	failed := slices.ContainsFunc(left, func(m report.Member) bool { return rootstate.StateOf(t.stopOf(m).Cause) == rootstate.Failed })
	// A root that neither has a stop nor is blocked was allowed to start, so the run was cut short, as by a cancel.
	cutShort := slices.ContainsFunc(left, func(m report.Member) bool {
		if t.stopOf(m).Cause != "" || t.run.Stops[m.Member].Cause != "" {
			return false
		}
		return len(s.Blockers) == 0 || t.run.Report.Cancelled != ""
	})
	switch {
	case s.Applying || status == report.Refused:
		return status
	case failed && t.run.Running, failed && status == report.Waiting:
		return report.Failed
	case failed || cutShort:
		return status
	}
	return report.Waiting
}

// blockers returns the roots of other merges that have a reason to wait, and that some unfinished roots wait for.
func (t teller) blockers(left []report.Member) (all []Blocker) {
	for _, m := range t.run.Report.Members {
		stop := t.stopOf(m)
		if stop.Cause == "" || !t.others.HasRoot(m.Member) {
			continue
		}
		waitsForIt := func(own report.Member) bool {
			return slices.Contains(t.run.Upstream[own.Member], m.Member) || own.BlockedBy == m.Component || t.run.Stops[own.Member].By == m.Member
		}
		// A wave ends before the next one starts.
		holdsWave := len(t.run.Report.Waves) > 0 && t.run.Stops[m.Member].Cause == ""
		if !t.run.ByRoot || holdsWave || slices.ContainsFunc(left, waitsForIt) {
			all = append(all, Blocker{Root: m.Member, Merges: t.others[Part{Root: m.Member}], Stop: stop})
		}
	}
	return all
}

// roundsOf returns the rounds and gates that include one of the roots. It omits the joint gate of all waiting roots if
// it also includes other roots, and separate gates for single roots exist.
func roundsOf(rounds []report.Round, roots []string) []report.Round {
	isAmong := func(m report.RoundMember) bool { return slices.Contains(roots, m.Member) }
	separate := slices.ContainsFunc(rounds, func(r report.Round) bool { return r.Roots && r.Component != "" })
	return slices.DeleteFunc(slices.Clone(rounds), func(r report.Round) bool {
		joint := r.Roots && r.Component == ""
		hasOthers := slices.ContainsFunc(r.Members, func(m report.RoundMember) bool { return !isAmong(m) })
		redundant := joint && separate && hasOthers
		return redundant || !slices.ContainsFunc(r.Members, isAmong)
	})
}

// Stopped returns the stops of a merge's own roots, and whether other roots have stopped too.
func Stopped(m record.Merge, stops map[string]record.Stop) (own map[string]record.Stop, others bool) {
	own = map[string]record.Stop{}
	for root, stop := range stops {
		concern := rootstate.Concerns(m, root, stop.Upstream)
		unlisted := m.Own[root] == nil
		unconcerned := concern == rootstate.Unconcerned && unlisted
		// No plan is available here, so a stop of a dependent root may come from this merge's change to its upstream.
		// Only a freeze is known to have another cause.
		frozenDependent := concern == rootstate.Indirect && stop.Cause == record.Frozen
		inherited := frozenDependent && m.Own != nil && unlisted
		if unconcerned || inherited {
			others = true
		} else {
			own[root] = stop
		}
	}
	return own, others
}

func names(members []report.Member) (all []string) {
	for _, m := range members {
		all = append(all, m.Member)
	}
	return all
}
