package kinds

import (
	"errors"

	"github.com/chant-bot/chant/engine"
)

// Masked returns an error for users that has another text than its cause, and still matches it in errors.Is.
func Masked(text string, cause error) error { return engine.Tell(maskedError{text, cause}) }

// maskedError does not unwrap, because the cause's text has secrets.
type maskedError struct {
	text  string
	cause error
}

func (e maskedError) Error() string        { return e.text }
func (e maskedError) Is(target error) bool { return errors.Is(e.cause, target) }
