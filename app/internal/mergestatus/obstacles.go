package mergestatus

import (
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/reconcile"
)

// Obstacles is what may keep the server from taking a merge further. Zero values mean that there is none.
type Obstacles struct {
	// Blocked is why no green commit includes the merge, or the rejected push that holds it up.
	Blocked Wait
	// Unread is the hold of a comment or a review that cannot be read.
	Unread   Wait
	Idle     Idle
	Troubles Troubles
}

// Idle names the pools in which a branch's jobs wait without a worker.
type Idle struct {
	// Apply and Record are those of the merge's place, and AnyRecord that of any environment's record.
	Apply, Record, AnyRecord string
	// FirstRecord reports that an environment has no record yet. Until it has, no commit is tagged.
	FirstRecord bool
}

// Troubles says why a branch's jobs do not get done.
type Troubles struct{ Record, Reconcile, Tick, Apply Trouble }

// precedence lists what replaces a pending standing, strongest first. A failed one stays.
var precedence = []func(Obstacles, Merge, Standing) Wait{
	Obstacles.failure,
	Obstacles.hold,
	Obstacles.onlyWorker,
	Obstacles.trouble,
}

// holdUp returns the standing of a merge that has got as far as s.
func (o Obstacles) holdUp(m Merge, s Standing) Standing {
	for _, obstacle := range precedence {
		if w := obstacle(o, m, s); w.Reason != "" && s.Outcome == note.Pending {
			return s.waitingFor(w)
		}
	}
	if o.Blocked.Reason != "" && (m.Progress.ApplyOnMerge || o.Blocked.Failure) {
		s.Details = o.Blocked.Details
	}
	if s.Reason == ReasonChecks && s.Source == "" && o.Blocked.Reason == ReasonChecks { // it knows whether any are required
		s.Summary = o.Blocked.Description
	}
	if o.Blocked.Failure { // a retry could not start
		s.Next = o.Blocked.Reason.Next()
	}
	if o.Blocked.Failure && s.Reason == ReasonApplying { // nor does the run that would have followed by itself
		s.Reason = o.Blocked.Reason
		s.Cause = Cause{}
	}
	s.Details += o.Unread.Details
	if o.Idle.Apply != "" {
		s.Details += WaitForWorker(o.Idle.Apply).Details
	}
	return s
}

func (o Obstacles) failure(Merge, Standing) Wait {
	if o.Blocked.Failure {
		return o.Blocked
	}
	return Wait{}
}

// hold does not replace a run's verdict, so that a gate keeps its approve line.
func (o Obstacles) hold(_ Merge, s Standing) Wait {
	if s.Reported {
		return Wait{}
	}
	return o.Unread
}

// needsRecord also holds for an apply that is due, because a newer green commit is recorded first.
func needsRecord(m Merge, s Standing) bool {
	return s.Reason == ReasonRecording || s.Reason == ReasonApplying && m.Progress.State() == reconcile.Starting
}

// onlyWorker returns the wait for a pool if no other reason remains once its job has run.
func (o Obstacles) onlyWorker(m Merge, s Standing) Wait {
	switch idle := o.Idle; {
	case idle.Record != "" && needsRecord(m, s):
		return WaitForWorker(idle.Record)
	case idle.AnyRecord != "" && idle.FirstRecord && (s.Reason == ReasonRecording || s.Reason == ReasonChecks):
		return WaitForWorker(idle.AnyRecord)
	case idle.Apply != "" && s.Reason == ReasonApplying:
		return WaitForWorker(idle.Apply)
	}
	return Wait{}
}

// trouble returns that of a job which would end the wait.
func (o Obstacles) trouble(m Merge, s Standing) Wait {
	var jobs []Trouble
	switch s.Reason {
	case ReasonChecks:
		jobs = append(jobs, o.Troubles.Tick, o.Troubles.Reconcile)
	case ReasonApplying:
		jobs = append(jobs, o.Troubles.Apply)
	}
	if needsRecord(m, s) {
		jobs = append(jobs, o.Troubles.Record, o.Troubles.Reconcile)
	}
	for _, t := range jobs {
		if t.Kind != "" {
			return t.Wait()
		}
	}
	return Wait{}
}
