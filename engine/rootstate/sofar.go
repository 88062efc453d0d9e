package rootstate

import "github.com/chant-bot/chant/engine/run"

// FailedSoFar returns the roots of a running apply that have failed, were cancelled, or wait for such a root.
// A root whose saved plan became stale is planned again, so it has not stopped.
func FailedSoFar(members []*run.MemberState, upstream map[string][]string) Stops {
	stops := Stops{}
	for _, m := range members {
		failed := m.Status == run.Failed && !m.Moved
		if failed || m.Status == run.Blocked {
			stop := Result{Status: m.Status, BlockedBy: m.BlockedBy}.stop("", failed && m.Cancelled)
			stop.Upstream = upstream[m.Member]
			stops[m.Member] = stop
		}
	}
	return stops
}
