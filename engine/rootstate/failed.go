package rootstate

import (
	"time"
)

// FailedAt returns when an apply last left a root partly applied, or the zero time. If no hold records the failure, it
// returns the start of that apply.
func (e *Env) FailedAt(root string) time.Time {
	stop := e.Holds.Stopped[root]
	interrupted := needsRetry(stop.Cause) || stop.Cause.Lost()
	if stop.Started == "" || !interrupted {
		return time.Time{}
	}
	var timestamp string
	if e.Attempt != nil && e.Attempt.Commit == stop.Started {
		timestamp = e.Attempt.StartedAt
	}
	for _, hold := range e.Holds.Holds {
		if hold.Cause == stop.Cause && hold.Has(root) {
			timestamp = hold.Timestamp
		}
	}
	at, _ := time.Parse(time.RFC3339Nano, timestamp) // an empty one gives the zero time
	return at
}
