package mergestatus

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/reconcile"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/engine/story"
)

// NothingToApply is the summary of a merge that changes nothing.
const NothingToApply = "nothing to apply"

// Recording is the summary of a merge that has no record yet.
const Recording = "merged; checking its plan and approvals"

// Merge has the facts about a merge in one environment and project. The caller may omit those that do not matter at the
// stage in Progress.
type Merge struct {
	Place

	Commit string
	// Pull is 0 for a commit without a pull request.
	Pull int
	// Stacked reports that the pull request is a layer of a stack.
	Stacked bool
	// Predates reports that the merge is older than the environment.
	Predates bool
	Forge    engine.Instance
	Progress reconcile.Merge
	// Record is nil until the merge is recorded.
	Record *record.Merge
	// Line is the merge's position in the branch's history. It is set if a force push may have removed the merge.
	Line *Line
	// Applied is the apply on the ledger that includes the merge, and Result what the ledger says of its changes.
	Applied *record.Apply
	Result  *Account
	// Unconfirmed is set if the server does not trust the record of Applied.
	Unconfirmed Wait
	// Ending is set between the ledger's record of the apply and the storing of the run that wrote it.
	Ending bool
	// Run is the newest run that includes the merge. Retrying reports that a retry of that run is being planned.
	Run      *Account
	Retrying bool
	// Job is the CI job that applies the merge.
	Job Job
	// Due is the apply that will include the merge, if that apply has no run yet.
	Due Due
	// Target says why no apply has been started for the merge. See [Target.Wait].
	Target Wait
	// Missed are the roots that the merge changed, but that the declaration's rules for finding roots no longer match.
	Missed    []string
	Obstacles Obstacles
	// Earlier has the environments that must apply the merge first, and that it still waits for.
	Earlier []Earlier
}

// Line is where a merge is in its branch's history.
type Line struct {
	HistoryPlace

	// TipBlocked is why the branch's tip is not green.
	TipBlocked Wait
	// Newest is the newest run, if that has stopped at a commit of the branch.
	Newest *Run
}

// Job is the state of an apply job in CI.
type Job struct {
	Commit, State, Description, URL string
	// Stops has the roots that the job left unapplied, once it has ended.
	Stops map[string]record.Stop
}

// Due is a green commit whose apply has no run yet.
type Due struct {
	Commit string
	// Behind is the commit of the running apply that this apply must wait for. Roots are the roots that the running apply
	// has yet to finish.
	Behind string
	Roots  []string
}

// Summary says what the apply waits for, in one line.
func (d Due) Summary() string {
	if d.Behind == "" {
		return "the apply of " + project.Short(d.Commit) + " is starting"
	}
	summary := "the apply of " + project.Short(d.Commit) + " waits for that of " + project.Short(d.Behind)
	if len(d.Roots) > 0 {
		summary += ": " + strings.Join(d.Roots, ", ")
	}
	return note.Description(summary)
}

// RetrySummary describes a retry that has no run yet.
func RetrySummary(commit string) string {
	return "a retry is running: planning " + project.Short(commit)
}

// PlanFailedSummary describes a merge that was recorded without a plan.
func PlanFailedSummary(m record.Merge) string {
	if m.Message == "" {
		return "the merge failed to plan, so no approval covers it"
	}
	return note.Description("the merge failed to plan: " + m.Message)
}

// Done reports whether the merge has nothing to wait for, so that its obstacles need not be read.
func (m Merge) Done() bool { return m.own().Done() }

// IsDisplaced reports whether no apply will include the merge, so that its progress does not matter.
func (m Merge) IsDisplaced() bool {
	_, is := m.displaced()
	return is
}

func (f Facts) standingOf(m Merge) Standing { return f.behindEarlier(m, m.own()) }

// own returns the merge's state, without looking at why earlier environments are stuck.
func (m Merge) own() Standing {
	if top := m.TopLayer(); top != 0 {
		return done(Ended, fmt.Sprintf("merged as part of #%d, which has the approval and the apply", top))
	}
	s, displaced := m.displaced()
	if !displaced {
		s = m.ofProgress()
	}
	switch {
	case s.Done() && len(m.Missed) > 0:
		return m.leftOut(s)
	case s.Done() || displaced:
		return s
	}
	return m.Obstacles.holdUp(m, s)
}

// TopLayer returns the top pull request of a stack that was merged as one commit, if this is a lower one, and otherwise
// 0. The top one has the approval and the apply.
func (m Merge) TopLayer() int {
	if !m.Stacked || m.Record == nil {
		return 0
	}
	if m.Record.PR == nil || *m.Record.PR == m.Pull {
		return 0
	}
	return *m.Record.PR
}

// displaced returns the state of a merge that a force push removed, or that a later complete apply superseded.
func (m Merge) displaced() (_ Standing, is bool) {
	if m.Line == nil {
		return Standing{}, false
	}
	w, ended := m.Line.Displaced()
	switch {
	case w.Description == "":
		return Standing{}, false
	case ended && !w.Failure:
		return done(Ended, w.Description), true
	case ended:
		return Abandoned(w), true
	case w.Failure:
	case m.Line.Newest != nil:
		s := m.Line.Newest.Standing()
		s.Reason = ReasonRewritten
		s.Source = FromRewrite
		return s, true
	case m.Line.TipBlocked.Failure:
		w.Details += m.Line.TipBlocked.Details
	}
	return Of(w), true
}

func (m Merge) ofProgress() Standing {
	switch m.Progress.State() {
	case reconcile.Recording:
		return Of(Wait{Reason: ReasonRecording, Description: Recording})
	case reconcile.OutsideHistory:
		if m.Predates {
			return done(Ended, NothingToApply+": the merge is older than this environment")
		}
		return done(Ended, "not recorded: the merge is outside the recorded history")
	case reconcile.NothingToApply:
		return done(Untouched, NothingToApply)
	case reconcile.RecordedOnly:
		return m.recordedOnly()
	case reconcile.Applied:
		s := m.applied()
		s.Summary = cmp.Or(m.Unconfirmed.Description, s.Summary)
		s.Details += m.Unconfirmed.Details
		s.Unconfirmed = m.Unconfirmed.Reason != ""
		return s
	case reconcile.PlanFailed:
		return m.planFailed()
	case reconcile.Starting:
		if m.Run != nil && m.ofRun().Done() { // this merge is finished; the run that is starting is for others
			return m.ofRun()
		}
		return planning(m.Due.Commit, m.Due.Summary())
	case reconcile.InRun:
		return m.inRun()
	}
	return Of(m.Target)
}

func (m Merge) recordedOnly() Standing {
	s := done(Recorded, "recorded; this environment does not apply on merge")
	s.Next = NextPromote
	if m.Progress.ByJob {
		s.Summary = "a CI job records the merge; this environment does not apply on merge"
	}
	return s
}

func (m Merge) planFailed() Standing {
	w := Wait{Reason: ReasonFailed, Failure: true, Description: PlanFailedSummary(*m.Record)}
	if !m.Progress.ApplyOnMerge {
		return Abandoned(w)
	}
	s := Of(w)
	s.Next = NextFix
	return s
}

func planning(commit, summary string) Standing {
	s := Of(Wait{Reason: ReasonApplying, Description: summary})
	s.Source = FromPlanning
	s.Commit = commit
	return s
}

func (m Merge) inRun() Standing {
	if m.Run == nil {
		return m.inJob()
	}
	s := m.ofRun()
	if m.Retrying && s.Outcome == note.Failure {
		return planning(s.Commit, RetrySummary(s.Commit))
	}
	return s
}

// InRun returns the merge's state according to m.Run alone, for a host that knows nothing else.
func (m Merge) InRun() Standing {
	s := m.ofRun()
	if s.Done() && len(m.Missed) > 0 {
		return m.leftOut(s)
	}
	return s
}

func (m Merge) ofRun() Standing { return m.ofAccount(*m.Run, FromRun) }

func (m Merge) ofAccount(a Account, source Source) Standing {
	if m.Record != nil && m.Record.Status == string(report.Nothing) {
		return done(Untouched, NothingToApply)
	}
	s := a.Standing()
	s.Source = source
	return s
}

// applied returns the state of an applied merge. It prefers the stored run to the ledger, which has no attribute
// values.
func (m Merge) applied() Standing {
	if m.Ending {
		return planning(m.Applied.Commit, Due{Commit: m.Applied.Commit}.Summary())
	}
	if m.Run != nil && m.Run.Finished && m.Run.Report.Head == m.Applied.Commit {
		return m.ofRun()
	}
	// The ledger lists no changes for an apply that had nothing to do.
	noOwnChanges := m.Record != nil && m.Record.Own != nil && len(m.Record.Own) == 0
	if m.Applied.Via == record.ViaNothing && noOwnChanges {
		return done(Applied, NothingToApply)
	}
	return m.ofLedger(m.Applied.Commit)
}

func (m Merge) ofLedger(commit string) Standing {
	if !m.ledgerListsChanges() {
		if m.Record != nil && m.Record.Status == string(report.Nothing) {
			return done(Untouched, NothingToApply)
		}
		return done(Applied, "applied with "+project.Short(commit))
	}
	return m.ofAccount(*m.Result, FromLedger)
}

// ledgerListsChanges reports whether the ledger says what became of the merge's changes. It does not if no change was to a
// resource, or if the records are too old to list changes.
func (m Merge) ledgerListsChanges() bool {
	if m.Result == nil {
		return false
	}
	return m.Result.Undone || len(m.Result.Report.Members) > 0
}

// inJob returns the state of a merge that a CI job applies. The job's status may be about roots of other merges, so in
// that case the state is derived from this merge's roots only.
func (m Merge) inJob() Standing {
	s := Standing{
		State: Waiting, Reason: ReasonInJob, Next: ReasonInJob.Next(), Outcome: m.Job.State, Summary: m.Job.Description,
		Source: FromJob, Commit: m.Job.Commit, URL: m.Job.URL,
	}
	if m.Record == nil {
		return s
	}
	switch own, others := story.Stopped(*m.Record, m.Job.Stops); {
	case !others:
	case len(own) > 0:
		s.Outcome, s.Summary = note.StoppedStatus(m.Forge, own)
	case m.Result != nil && m.ofLedger(m.Job.Commit).Reported:
		return m.ofLedger(m.Job.Commit)
	}
	return s
}

// leftOut changes result to say that the merge did not reach the roots in m.Missed, which are no longer declared.
func (m Merge) leftOut(result Standing) Standing {
	hint := "this change was not made there"
	if len(lists.Without(m.Record.Changed, m.Missed)) > 0 {
		hint = "only the other roots are up to date"
	}
	s := done(LeftOut, note.WithHint("left out: the rules no longer declare "+strings.Join(m.Missed, ", "), hint))
	s.Source = result.Source
	s.URL = result.URL
	return s
}
