package repository

// This file separates user-facing errors from internal ones.

import (
	"errors"
	"fmt"

	"github.com/chant-bot/chant/engine/drivers/git"
	"github.com/chant-bot/chant/engine/project"
)

// Refusal is a user-facing reason not to continue. It is shown unchanged.
type Refusal struct{ Message string } //nolint:errname // the name is part of the API

// ForUser returns the user-facing error in err, or nil for an internal one.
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

// Refusef formats a Refusal.
func Refusef(format string, args ...any) error {
	return &Refusal{Message: fmt.Sprintf(format, args...)}
}
