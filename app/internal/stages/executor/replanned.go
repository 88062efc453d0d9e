package executor

import (
	"errors"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine"
)

// errUncovered holds a step whose driver has changed nothing.
var errUncovered = errors.New("its plan with the apply credentials is not covered")

// accept decides whether a plan that the driver made with the apply credentials may apply.
func (ex *Executor) accept(t *Task, again engine.Planned) error {
	uncovered, err := ex.Session.CompareReplanned(t.Ref, t.Set, again)
	switch {
	case uncovered == nil:
		return err
	case ex.Uncovered == nil || t.Set.Members[t.Member()].Replanned: // another round would not end
		return repository.Refusef("root %s was not applied, because %v: %s. List a value that differs each time in volatile, or give the provider an ephemeral resource or an exec block", t.Member(), errUncovered, uncovered.Reason)
	}
	ex.mu.Lock()
	defer ex.mu.Unlock()
	ex.Uncovered[t.Member()] = uncovered
	return errUncovered
}
