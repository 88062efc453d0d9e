package mergestatus

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/story"
)

// UnenforcedHint ends the summary of a plan whose gate no approval can open.
const UnenforcedHint = "cannot be approved, see the note"

// Run is the facts about an apply.
type Run struct {
	Report report.Report
	// Shown is the report as the note shows it, including the changes of earlier attempts.
	Shown note.Input
	// Stops has the roots that the apply did not start, and Gates has its closed gates.
	Stops map[string]record.Stop
	Gates []Gate
	// Denied are the roots that a policy denies, and that nobody can waive.
	Denied []string
	// Cancelled says who cancelled the apply, as in "cancelled by alice".
	Cancelled string
	// Retry says how to run the apply again after a failure. It may be "".
	Retry   string
	Running bool
	// Idle reports that no root may start, and Restarts that another run follows by itself.
	Idle, Restarts bool
	// Locked reports that the apply could not plan, because of the lock of an interrupted group or of an unpushed state.
	Locked bool
	// Unenforced reports that the gate has a setting that this version cannot enforce.
	Unenforced bool
	Correction bool
}

// Gate is a closed gate with the roots of its plan. Main is set for the environment's gate, and for the gate of a single
// root.
type Gate struct {
	Name  string
	Main  bool
	Roots []string
}

// Account is the part of a run that concerns one merge. It can also be built from the run's ledger record.
type Account struct {
	Run

	// Finished reports that each of the merge's own changes is applied or superseded, and Undone that later merges undid
	// them all.
	Finished, Undone bool
	// Own are the merge's unfinished roots. It is nil if the run concerns every merge alike.
	Own      []string
	Blockers []story.Blocker
}

// AccountOf combines a run with s, which says what the run did with one merge's changes. r.Report must be s.Report.
func AccountOf(r Run, s story.Story) Account {
	return Account{Run: r, Finished: s.Finished, Own: s.Left, Blockers: s.Blockers}
}

// Stopped reports whether the run has ended without applying all of the merge's roots.
func (a Account) Stopped() bool { return !a.Running && !a.Finished }

// Succeeded reports whether the run has left nothing to apply.
func (r Run) Succeeded() bool {
	return r.Report.Status == report.Applied || r.Report.Status == report.Nothing
}

// Failed reports whether the run has failed and is not retried by itself. A failed step may have partly run, so a
// person must decide.
func (r Run) Failed() bool {
	failed := r.Report.Status == report.Failed || r.Report.Status == report.PlanFailed
	return failed && !r.Running && !r.Restarts
}

// Standing returns the state of the whole apply, for all its merges together.
func (r Run) Standing() Standing { return Account{Run: r}.Standing() }

// Standing returns the merge's state in the run, with its reason and next step.
func (a Account) Standing() Standing {
	if a.Undone {
		return done(Superseded, "superseded: reverted or overwritten before it finished applying; see the apply of "+project.Short(a.Report.Head))
	}
	s := Standing{State: Applied, Source: FromRun, Reported: !a.Running, Commit: a.Report.Head, URL: a.Shown.RunURL}
	s.Outcome, s.Summary = a.Status()
	if !a.Running && a.Succeeded() {
		return s
	}
	s.State = Waiting
	s.Reason, s.Next, s.Cause.Root = a.reason(s.Outcome)
	if s.Next == NextRetry && a.RetriesByApproval() {
		s.Next = NextApprove
	}
	s.Denied = a.Denied
	if s.Reason == ReasonApproval && a.isDenied(s.Cause.Root) {
		s.Reason = ReasonDenied
		s.Next = ReasonDenied.Next()
	}
	s.Unapproved = lists.Without(lists.Union(note.UncoveredWaits(a.Shown), a.askedMeanwhile()), a.Denied)
	return s
}

// isDenied reports whether no approval can finish the merge, which waits at a root.
func (a Account) isDenied(waitsAt string) bool {
	return slices.ContainsFunc(a.Denied, func(root string) bool { return a.Own == nil || root == waitsAt || slices.Contains(a.Own, root) })
}

// askedMeanwhile returns the merge's roots that can be approved now, although something else stops them too.
func (a Account) askedMeanwhile() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(a.atGates())), func(root string) bool {
		switch a.Stops[root].Cause {
		case "", record.NotApproved, record.ReadChanged:
			return true
		default:
			return a.Own != nil && !slices.Contains(a.Own, root)
		}
	})
}

// causes maps the cause of a root's stop to a reason and a next step. A merge gets the first entry that matches one of its
// roots.
var causes = []struct {
	cause  record.Cause
	reason Reason
	next   Next
}{
	{record.Failed, ReasonFailed, NextRetry},
	{record.PlanFailed, ReasonFailed, NextRetry},
	{record.Cancelled, ReasonFailed, NextRetry},
	{record.Interrupted, ReasonFailed, NextRetry},
	{record.Unreachable, ReasonFailed, NextRetry},
	{record.NotApproved, ReasonApproval, NextApprove},
	{record.ReadChanged, ReasonApproval, NextApprove},
	{record.Frozen, ReasonFrozen, NextUnfreeze},
	{record.After, ReasonEarlier, NextWait},
	{record.Reverted, ReasonChecks, NextWait},
	{record.Applying, ReasonApplying, NextWait},
	{record.Queued, ReasonApplying, NextWait},
}

// reason says why the merge waits, and at which root. It looks at the merge's own roots first, and then at those that
// they wait for.
func (a Account) reason(outcome string) (_ Reason, _ Next, root string) {
	if a.Running {
		return ReasonApplying, NextWait, ""
	}
	for _, stops := range a.stopsInOrder(a.Calls()) {
		roots := slices.Sorted(maps.Keys(stops))
		for _, c := range causes {
			if i := slices.IndexFunc(roots, func(root string) bool { return stops[root].Cause == c.cause }); i >= 0 {
				return c.reason, c.next, roots[i]
			}
		}
	}
	if len(a.Gates) == 0 && outcome == note.Failure {
		return ReasonFailed, NextRetry, ""
	}
	return ReasonApproval, NextApprove, ""
}

// stopsInOrder returns the stops of the merge's own roots, and then the stops of the roots that block them. For a root in
// calls, the call's cause replaces the recorded stop.
func (a Account) stopsInOrder(calls Calls) [2]map[string]record.Stop {
	own := map[string]record.Stop{}
	maps.Copy(own, a.Stops)
	for root, call := range calls {
		own[root] = record.Stop{Cause: call.Cause}
	}
	if a.Cancelled != "" {
		own[""] = record.Stop{Cause: record.Cancelled}
	}
	maps.DeleteFunc(own, func(root string, _ record.Stop) bool {
		return a.Own != nil && root != "" && !slices.Contains(a.Own, root)
	})
	blockers := map[string]record.Stop{}
	for _, b := range a.Blockers {
		blockers[b.Root] = b.Stop
	}
	return [2]map[string]record.Stop{own, blockers}
}

// awaited returns, by earlier environment, the commits that must apply there before the merge's own roots, or the roots
// that block them, can start.
func (a Account) awaited() map[string][]string {
	awaited := map[string][]string{}
	for _, stops := range a.stopsInOrder(nil) { // a root that also needs an approval still waits
		for _, root := range slices.Sorted(maps.Keys(stops)) {
			if stop := stops[root]; stop.Cause == record.After && stop.Until.IsZero() {
				awaited[stop.By] = lists.Union(awaited[stop.By], stop.Merges)
			}
		}
	}
	return awaited
}

// Status returns the state and the description of the run's commit status.
func (r Run) Status() (outcome, summary string) {
	own := r.Shown.Story.Own(r.Shown.Report)
	outcome, summary = note.StatusOf(r.Shown, false)
	hint := ""
	switch {
	case r.Running && r.Report.Status == report.Planned && r.Idle:
		outcome = note.Pending
		summary = "checking " + project.Short(r.Report.Head) + "; no root can apply yet"
	case r.Running && r.Report.Status == report.Planned:
		outcome = note.Pending
		summary = "applying " + project.Short(r.Report.Head) + failedSoFar(own)
	case r.Locked:
		outcome = note.Failure
		summary = "not applied: an earlier group apply was interrupted, or a state was not pushed; see the note"
	case r.Failed():
		hint = note.Retry(r.Report, r.Retry)
		if r.Cancelled != "" {
			summary = r.Cancelled + note.PartialCounts(own)
		}
	case outcome == note.Pending && r.Unenforced:
		hint = UnenforcedHint
	}
	switch {
	case r.Correction && r.Report.Refusal == report.NotApproved:
		return outcome, "drift found: its correction waits for approval of plan " + r.Report.Digest.Short()
	case r.Correction:
		summary = "drift correction: " + summary
	}
	if hint != "" {
		summary = note.WithHint(summary, hint)
	}
	return outcome, note.Description(summary)
}

// failedSoFar returns what to append to a running apply's summary if roots have failed. The ledger lists them only when
// the apply ends.
func failedSoFar(r report.Report) string {
	var roots []string
	for _, m := range r.Members {
		if m.Status == report.MemberFailed && m.Cause == "" && !m.Moved {
			roots = append(roots, m.Member)
		}
	}
	if len(roots) == 0 {
		return ""
	}
	return "; " + strings.Join(roots, ", ") + " stopped with an error"
}

// uncovered returns the roots that no approval covers.
func (r Run) uncovered() (roots []string) {
	for _, c := range cmp.Or(r.Report.Green, &report.Green{}).Cover {
		if c.Status == report.Uncovered {
			roots = append(roots, c.Member)
		}
	}
	return roots
}
