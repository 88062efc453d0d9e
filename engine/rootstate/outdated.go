package rootstate

import (
	"slices"
	"time"

	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
)

// OutputRead names the outputs of a member that a plan reads.
type OutputRead struct {
	Env    string `json:"env"`
	Member string `json:"member"`
	// Outputs are top-level names, or project.AllOutputs.
	Outputs []string `json:"outputs"`
}

// PlanBasis is what a pull request's plan took from the infrastructure, and when.
type PlanBasis struct {
	Env     string
	Members []string
	Reads   []OutputRead
	Started time.Time
}

// Envs returns the environments whose applies can outdate the plan.
func (b PlanBasis) Envs() []string {
	envs := []string{b.Env}
	for _, read := range b.Reads {
		if !slices.Contains(envs, read.Env) {
			envs = append(envs, read.Env)
		}
	}
	return envs
}

// Outdated reports whether an apply has changed one of the plan's members, or an output that they read, since planning
// began. own has the records of the plan's environment, and changes those of each of Envs. It ignores a change dated
// after now, or a clock that runs ahead would outdate every plan.
func (b PlanBasis) Outdated(own *Env, changes map[string]record.LastChanges, now time.Time) bool {
	since := func(at time.Time) bool { return at.After(b.Started) && !at.After(now) }
	for _, member := range b.Members {
		// An interrupted apply may not have recorded its changes.
		if since(changes[b.Env].Members[member].At) || since(own.FailedAt(member)) {
			return true
		}
	}
	for _, read := range b.Reads {
		readsAll := slices.Contains(read.Outputs, project.AllOutputs)
		for name, at := range changes[read.Env].Members[read.Member].Outputs {
			isRead := readsAll || slices.Contains(read.Outputs, name)
			if isRead && since(at) {
				return true
			}
		}
	}
	return false
}
