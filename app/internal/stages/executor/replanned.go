package executor

import (
	"errors"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
)

// errUncovered means that a driver planned again with the apply credentials, and that no approval covers the new plan.
// Nothing has changed.
var errUncovered = errors.New("its plan with the apply credentials is not covered")

// accept decides whether a plan that the driver made with the apply credentials may apply.
func (ex *Executor) accept(t *Task, again engine.Planned) error {
	uncovered, err := ex.Session.CompareReplanned(t.Ref, t.Set, again)
	switch {
	case uncovered == nil:
		return err
	case ex.Uncovered == nil || t.Set.Members[t.Member()].Replanned: // a plan that differs every time would ask for approvals forever
		return repository.Refusef("root %s was not applied, because %v: %s. List a value that differs each time in volatile, or give the provider an ephemeral resource or an exec block", t.Member(), errUncovered, uncovered.Reason)
	}
	ex.mu.Lock()
	defer ex.mu.Unlock()
	ex.Uncovered[t.Member()] = uncovered
	return errUncovered
}
