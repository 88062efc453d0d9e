package rootstate

import (
	"slices"

	"github.com/chant-bot/chant/engine/lists"
	"github.com/chant-bot/chant/engine/record"
)

// recordStep records a run of a step that has no state. It keeps every commit at which the step started without finishing,
// because each may have deployed other resources.
func (e *Env) recordStep(use StateUse, commit string) {
	runs := e.States.Steps[use.Root]
	switch {
	case use.Done:
		runs = record.StepRuns{Applied: commit}
	case use.Started:
		runs.Started = lists.Union(slices.Clone(runs.Started), []string{commit})
	default:
		return
	}
	if e.States.Steps == nil {
		e.States.Steps = map[string]record.StepRuns{}
	}
	e.States.Steps[use.Root] = runs
}

// StartByHand records that a fan-out or a manual run has started a step without a state. Its commit counts as unfinished
// until an apply has checked the step. If done is true, the earlier unfinished commits are forgotten, because the step has
// cleaned up after them.
func (e *Env) StartByHand(member, commit string, done bool) {
	if runs := e.States.Steps[member]; done && len(runs.Started) > 0 {
		e.States.Steps[member] = record.StepRuns{Applied: runs.Applied}
	}
	e.recordStep(StateUse{Root: member, Started: true}, commit)
}

// Deployed returns the commits whose files a step may have deployed: the newest of applied, and the newer
// ones of started, oldest first. line is newest first, and ends with a commit that every step has applied.
func Deployed(line, applied, started []string) record.StepRuns {
	var runs record.StepRuns
	for i, commit := range slices.Backward(line) {
		switch {
		case i == len(line)-1 || slices.Contains(applied, commit):
			runs = record.StepRuns{Applied: commit}
		case slices.Contains(started, commit):
			runs.Started = append(runs.Started, commit)
		}
	}
	return runs
}
