// Package mergestatus gives each merge and root of a branch a state, a reason and a next step. Notes, commit statuses,
// pages, the API, notifications, metrics and doctor all print these values. It does no I/O. Start at [Derive].
//
// It uses these terms:
//
//   - A [Place] is one environment of one workspace project.
//   - A [Standing] is a merge's state in one place, with its reason and next step.
//   - A [Wait] is a reason why a merge has not applied, in words.
//   - A green commit has passed its required checks. Only green commits are applied.
//   - The ledger is the git branch with chant's records. A merge's record says what it changed and who approved it.
//   - A stop is the recorded reason why an apply left a root unapplied.
//   - An earlier environment must apply a merge before this one does.
//   - A note is chant's comment on a pull request. A merge's own roots are those that its pull request changed.
package mergestatus

import (
	"github.com/chant-bot/chant/comments/note"
)

// Place is an environment of a workspace project.
type Place struct {
	Env     string `json:"env"`
	Project string `json:"member,omitempty"`
}

// State says how far a merge has got in one environment and project.
type State string

// The states. Only a merge that is Waiting has a reason.
const (
	Waiting    State = "waiting"
	Applied    State = "applied"
	Superseded State = "superseded"
	LeftOut    State = "left-out"
	// Untouched is a merge that changes nothing in the environment and project.
	Untouched State = "untouched"
	// Recorded is a merge in an environment that does not apply on merge.
	Recorded State = "recorded"
	// Ended is a merge that no apply will include, such as one that a force push has removed.
	Ended State = "ended"
)

// Final reports whether nothing can change a state any more.
func (s State) Final() bool { return s == Applied || s == Superseded || s == LeftOut }

// Source names the facts that a merge's state was derived from, so that a note can show them.
type Source string

// The sources. If Standing.Source is empty, a note shows only Summary and Details.
const (
	FromRun      Source = "run"
	FromLedger   Source = "ledger"
	FromRewrite  Source = "rewrite" // the first run after a force push
	FromJob      Source = "job"
	FromPlanning Source = "planning" // a run that is not stored yet
)

// Cause is what a merge waits for. Fields that do not apply are empty.
type Cause struct {
	// Env is set if the merge waits for an earlier environment. Pull and Commit then name the merge that is unapplied
	// there.
	Env    string `json:"env,omitempty"`
	Pull   int    `json:"pull,omitempty"`
	Commit string `json:"commit,omitempty"`
	Root   string `json:"root,omitempty"`
	// Failed reports that the apply in that environment has failed.
	Failed bool `json:"failed,omitempty"`
	// Whole reports that Commit's run holds up every merge there, because that environment applies all roots together.
	Whole bool `json:"whole,omitempty"`
}

// Standing is the state of a merge in one environment and project, with its reason and next step.
type Standing struct {
	State  State  `json:"state"`
	Reason Reason `json:"reason,omitempty"`
	Next   Next   `json:"next,omitempty"`
	Cause  Cause  `json:"cause,omitzero"`
	// Outcome is the state of its commit status, and Summary the description.
	Outcome string `json:"outcome"`
	Summary string `json:"summary"`
	// Details is Markdown for the note. Itself is more Markdown, on what the same pull request needs in an earlier
	// environment. A note that combines environments omits Itself, because it has a row for that environment.
	Details string `json:"-"`
	Itself  string `json:"-"`
	Source  Source `json:"source,omitempty"`
	// Reported is set if the note takes its headline from the source's report, and not from Summary.
	Reported bool `json:"-"`
	// Commit and URL are those of the run or job, if there is one.
	Commit string `json:"commit,omitempty"`
	URL    string `json:"url,omitempty"`
	// Unapproved are the roots that will need an approval once their present wait has ended.
	Unapproved []string `json:"unapproved,omitempty"`
	// Denied are the roots of its run that a policy denies, and that nobody can waive.
	Denied []string `json:"denied,omitempty"`
	// Unconfirmed is set while the server does not trust the ledger's record of the merge's apply. That ends when someone
	// accepts the ledger.
	Unconfirmed bool `json:"-"`
}

// Done reports that nothing more is to happen, unless someone promotes the merge.
func (s Standing) Done() bool { return s.State != Waiting }

// UpToDate reports that the merge has applied, or had nothing to apply.
func (s Standing) UpToDate() bool { return s.State == Applied || s.State == Untouched }

// IsPastChecks reports whether a green commit is known to include the merge.
func (s Standing) IsPastChecks() bool {
	if s.Done() || s.Reason == ReasonInJob {
		return true
	}
	return s.Source != "" && s.Reason != ReasonChecksFailed && s.Reason != ReasonChecksMissing
}

// Of returns the state of a merge that waits for the reason in w.
func Of(w Wait) Standing { return Standing{}.waitingFor(w) }

// waitingFor returns s with w as its reason. It keeps s.Source, so that the note still shows the run.
func (s Standing) waitingFor(w Wait) Standing {
	next := Standing{
		State: Waiting, Reason: w.Reason, Next: w.Reason.Next(), Outcome: note.Pending, Summary: note.Description(w.Description), Details: w.Details,
		Source: s.Source, Commit: s.Commit, URL: s.URL,
	}
	if w.Failure {
		next.Outcome = note.Failure
	}
	return next
}

func done(state State, summary string) Standing {
	return Standing{State: state, Outcome: note.Success, Summary: note.Description(summary)}
}

// Abandoned returns the state of a merge that will never apply, for the reason in w.
func Abandoned(w Wait) Standing {
	s := Of(w)
	s.State = Ended
	s.Reason = ""
	s.Next = ""
	return s
}
