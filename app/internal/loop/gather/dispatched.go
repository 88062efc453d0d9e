package gather

import (
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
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

// DispatchFact stores the last apply job started in an environment and project.
func DispatchFact(at place) hosting.Fact[Dispatched] {
	return hosting.NewFact[Dispatched]("ci-run", at.Env.Name, at.Project)
}

// RequestFact stores the last request for an apply job in an environment and project.
func RequestFact(at place) hosting.Fact[string] {
	return hosting.NewFact[string]("ci-request", at.Env.Name, at.Project)
}

// Cause is what a CI job was started for. A new job starts only when it changes.
type Cause struct {
	Commit    string `json:"commit"`
	Approvals int    `json:"approvals"`      // at the commit's own gates
	Request   string `json:"request"`        // the last `chant apply` comment
	News      string `json:"news,omitempty"` // summarises new approvals and requests; see record.Mark
}
