// Package failure tells errors that users should read from internal ones.
package failure

import (
	"errors"
	"fmt"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
)

// Refusal is a decision not to go on, in words for people; the note, the
// status and the command line show it as it stands.
type Refusal struct{ Message string } //nolint:errname // reads as what it is

// ForUser is the error when its words are meant for whoever wrote the change,
// nil when it is a fault of ours or of a system we depend on.
func ForUser(err error) error {
	var refusal *Refusal
	var problems project.Problems
	var content *git.ContentError
	switch {
	case errors.As(err, &content):
		return content
	case errors.As(err, &refusal):
		return refusal
	case errors.As(err, &problems):
		return problems
	case errors.Is(err, project.ErrNoDeclaration):
		return project.ErrNoDeclaration
	}
	return nil
}

func (r *Refusal) Error() string { return r.Message }

// Refusef is a Refusal.
func Refusef(format string, args ...any) error {
	return &Refusal{Message: fmt.Sprintf(format, args...)}
}
