package mergestatus

import (
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/reconcile"
)

// Obstacles has the problems that may keep the server from applying a merge. A zero field means no such problem.
type Obstacles struct {
	// Blocked says why no green commit includes the merge, or which rejected push holds it up.
	Blocked Wait
	// Unread is set while applies are paused because a comment or a review cannot be read. It might revoke an approval.
	Unread   Wait
	Idle     Idle
	Troubles Troubles
}

// Idle names the pools in which a branch's jobs wait without a worker.
type Idle struct {
	// Apply and Record are the pools of this place's apply and record jobs. AnyRecord is that of any environment's record
	// job.
	Apply, Record, AnyRecord string
	// FirstRecord reports that an environment has no merge record yet. Until it has one, no commit is tagged green.
	FirstRecord bool
}

// Troubles says why a branch's jobs do not get done.
type Troubles struct{ Record, Reconcile, Tick, Apply Trouble }

// precedence lists the obstacles that replace the reason why a pending merge waits, strongest first. A failure is never
// replaced.
var precedence = []func(Obstacles, Merge, Standing) Wait{
	Obstacles.failure,
	Obstacles.hold,
	Obstacles.onlyWorker,
	Obstacles.trouble,
}

// holdUp adds the obstacles to s, the state that the merge would have without them.
func (o Obstacles) holdUp(m Merge, s Standing) Standing {
	for _, obstacle := range precedence {
		if w := obstacle(o, m, s); w.Reason != "" && s.Outcome == note.Pending {
			return s.waitingFor(w)
		}
	}
	blockMatters := m.Progress.ApplyOnMerge || o.Blocked.Failure
	if o.Blocked.Reason != "" && blockMatters {
		s.Details = o.Blocked.Details
	}
	if s.Reason == ReasonChecks && s.Source == "" && o.Blocked.Reason == ReasonChecks { // its text says if no check is required
		s.Summary = o.Blocked.Description
	}
	if o.Blocked.Failure { // retrying is useless until the blockage ends
		s.Next = o.Blocked.Reason.Next()
	}
	if o.Blocked.Failure && s.Reason == ReasonApplying { // the next run is blocked too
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

// hold returns the wait for a comment that cannot be read, and might revoke an approval. It never replaces a run's
// report, because the note would lose the `chant approve` command in it.
func (o Obstacles) hold(_ Merge, s Standing) Wait {
	if s.Reported {
		return Wait{}
	}
	return o.Unread
}

// needsRecord reports whether a merge waits for a record job. An apply that is about to start does too, because a newer
// green commit is recorded first.
func needsRecord(m Merge, s Standing) bool {
	starting := s.Reason == ReasonApplying && m.Progress.State() == reconcile.Starting
	return s.Reason == ReasonRecording || starting
}

// onlyWorker returns the wait for a pool without a worker, if that is all that the merge waits for.
func (o Obstacles) onlyWorker(m Merge, s Standing) Wait {
	beforeGreen := s.Reason == ReasonRecording || s.Reason == ReasonChecks
	switch idle := o.Idle; {
	case idle.Record != "" && needsRecord(m, s):
		return WaitForWorker(idle.Record)
	case idle.AnyRecord != "" && idle.FirstRecord && beforeGreen:
		return WaitForWorker(idle.AnyRecord)
	case idle.Apply != "" && s.Reason == ReasonApplying:
		return WaitForWorker(idle.Apply)
	}
	return Wait{}
}

// trouble returns the trouble of the job that the merge waits for, if it has any.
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
