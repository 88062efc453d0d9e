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

// DispatchTarget is the storage key of a place's Dispatched.
func DispatchTarget(at place) string { return "ci-run:" + at.Env.Name + ":" + at.Member }

// RequestTarget is the storage key of the last request for a place's apply job.
func RequestTarget(at place) string { return "ci-request:" + at.Env.Name + ":" + at.Member }

// Cause is what a CI job was started for. A new job starts only when it changes.
type Cause struct {
	Commit    string `json:"commit"`
	Approvals int    `json:"approvals"`      // at the commit's own gates
	Request   string `json:"request"`        // the last `chant apply` comment
	News      string `json:"news,omitempty"` // see record.Mark
}
