package pullview

import (
	"slices"
	"time"

	"github.com/chant-bot/chant/app/internal/loop/hosting"
	"github.com/chant-bot/chant/app/internal/mergestatus"
)

// Standings is the last derived state of a merged pull request in each environment and project, or of a branch's
// directly pushed commits. Pages and commit statuses are made from it.
type Standings struct {
	Branch string `json:"branch"`
	// Facts is the branch's fingerprint when the entries were derived. A different one means that they may be outdated.
	Facts   string              `json:"facts,omitempty"`
	Entries []mergestatus.Entry `json:"entries"`
	// AwaitsApply is the only field that an open pull request sets: its note changes when a running apply ends.
	AwaitsApply bool `json:"awaitsApply,omitempty"`
}

// StandingsFact stores the Standings of a pull request.
func StandingsFact(number int) hosting.Fact[Standings] {
	return hosting.PullFact[Standings]("standings", number)
}

// PushesFact stores the Standings of a branch.
func PushesFact(branch string) hosting.Fact[Standings] {
	return hosting.NewFact[Standings]("pushes", branch)
}

// PendingFact stores the commits, in an environment and project, whose statuses have not succeeded.
func PendingFact(at place) hosting.Fact[[]string] {
	return hosting.NewFact[[]string]("pending", at.Env.Name, at.Project)
}

// Waits reports whether the pull request waits in any environment.
func (s Standings) Waits() bool {
	return s.AwaitsApply || slices.ContainsFunc(s.Entries, func(e mergestatus.Entry) bool { return !e.Done() })
}

// Unapplied is a merged pull request that waits in one environment and project. It is stored for operators.
type Unapplied struct {
	Env     string             `json:"env"`
	Project string             `json:"member,omitempty"`
	Reason  mergestatus.Reason `json:"reason"`
	// Status is the commit status's description.
	Status   string    `json:"status"`
	Title    string    `json:"title,omitempty"`
	MergedAt time.Time `json:"mergedAt"`
}

// UnappliedFact stores why a merged pull request has not applied.
func UnappliedFact(number int) hosting.Fact[[]Unapplied] {
	return hosting.PullFact[[]Unapplied]("unapplied", number)
}
