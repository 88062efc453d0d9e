// Package cli runs the stages from a command line, in a person's checkout or in a CI job, without a server or a
// database. It opens the checkout, finds the forge and the credentials in the environment, and calls a stage.
// It turns the result into report files, text and an exit code.
package cli

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine/drivers/lease"
)

// Host is the process a command runs in. Results go to Stdout, everything else
// to Stderr.
type Host struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Dir            string   // working directory, absolute
	Environ        []string // KEY=VALUE
	Version        string   // of this program
	Now            func() time.Time

	kinds kinds.Registry // besides the built-in ones
}

// The exit codes of every command.
const (
	Done    = 0
	Failed  = 1
	Misused = 2 // the command line itself
	Refused = 3 // refused, or waiting for somebody
)

// ExitError ends a command with a code. Err is nil if the reason has been printed already.
type ExitError struct {
	Code int
	Err  error
}

func (e *ExitError) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

func (e *ExitError) Unwrap() error { return e.Err }

// Misuse is an error of the command line, exit code 2.
func Misuse(format string, args ...any) error {
	return &ExitError{Code: Misused, Err: fmt.Errorf(format, args...)}
}

// NotBuilt refuses a feature that chant does not have. instead names an alternative, or is empty.
func NotBuilt(what, instead string) error {
	if instead != "" {
		instead = "; " + instead
	}
	return Misuse("not built yet: %s%s", what, instead)
}

// CodeOf is the exit code of what a command returned.
func CodeOf(err error) int {
	var exit *ExitError
	var refusal *repository.Refusal
	var held *lease.Held
	switch {
	case err == nil:
		return Done
	case errors.As(err, &exit):
		return exit.Code
	case errors.As(err, &refusal), errors.As(err, &held):
		return Refused
	}
	return Failed
}

// Report writes an error for people, unless it was said already.
func (h *Host) Report(err error) {
	var exit *ExitError
	if err == nil || errors.As(err, &exit) && exit.Err == nil {
		return
	}
	text := note.Plain(err.Error())
	if invalid, ok := errors.AsType[*config.Invalid](err); ok {
		// This error quotes no values, but names keys such as privateKey. note.Plain would take the text after such a key
		// for a secret, and hide it.
		text = note.Visible(invalid.Error())
	}
	_, _ = fmt.Fprintln(h.Stderr, "chant: "+text)
}

func (h *Host) out() printer { return printer{stdout: &h.Stdout, stderr: &h.Stderr} }

func (h *Host) process() process { return process{dir: h.Dir, environ: h.Environ} }
