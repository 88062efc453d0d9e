package reconcile

// Outcome is how the last apply of a commit ended.
type Outcome int

// The outcomes.
const (
	NotStarted  Outcome = iota
	Interrupted         // it is running, or it can continue without a person
	Stopped             // it waits or has failed
)

// Apply is what is known about the apply of the newest green commit.
type Apply struct {
	// Unapplied reports that the commit is still green and has something left to apply.
	Unapplied bool
	Last      Outcome
	// Changed reports a new approval, or the end of whatever else stopped the last apply.
	Changed bool
	// Started reports that the host has already started an apply job for these facts. The host must remember that, because
	// a job that dies leaves nothing on the ledger.
	Started   bool
	Requested bool // by a person
	// Repair reports that a repair is due, which the same job runs.
	Repair bool
}

// Due reports whether to start an apply job. A stopped apply is not repeated while the facts stay the same, because a
// failed step may have partly run.
func (a Apply) Due() bool {
	switch {
	case a.Repair && !a.Started:
		return true
	case !a.Unapplied:
		return false
	case a.Requested:
		return true
	case a.Started:
		return false
	}
	return a.Last != Stopped || a.Changed
}
