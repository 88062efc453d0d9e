package gather

import (
	"time"
)

// Dispatched is the last apply job that the server started for an environment and project.
type Dispatched struct {
	Branch  string    `json:"branch"`
	Cause   Cause     `json:"cause"`
	After   int64     `json:"after"` // ID of the forge's previous run
	Number  int       `json:"number"`
	Started time.Time `json:"started"`
	Ended   bool      `json:"ended"`

	State       string `json:"state"`
	Description string `json:"description"`
	URL         string `json:"url"`
}

// DispatchTarget is the post that stores a place's Dispatched.
func DispatchTarget(at place) string { return "ci-run:" + at.Env.Name + ":" + at.Member }

// RequestTarget is the post that stores the last request for a place's apply job.
func RequestTarget(at place) string { return "ci-request:" + at.Env.Name + ":" + at.Member }

// Cause is what a job is started for. Unlike a job's mark on the ledger, it does not change
// when the job records a merge.
type Cause struct {
	Commit    string `json:"commit"`
	Approvals int    `json:"approvals"`      // at the commit's own gates
	Request   string `json:"request"`        // the last `chant apply` comment
	News      string `json:"news,omitempty"` // as in a job's mark
}
