package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"

	"github.com/google/uuid"

	"github.com/chant-bot/chant/comments/note"
)

// printer writes results to standard output, and progress and warnings to standard error.
type printer struct {
	// These point into the Host, because the live table of an apply replaces its standard error for a while.
	stdout, stderr *io.Writer
}

// line removes control characters, because the text may come from a plan or a comment.
func (term printer) line(w io.Writer, text string) {
	_, _ = fmt.Fprintln(w, note.Plain(text))
}

// progress says on standard error what is going on.
func (term printer) progress(line string) { term.line(*term.stderr, line) }

func (term printer) warnf(format string, args ...any) {
	term.line(*term.stderr, "warning: "+fmt.Sprintf(format, args...))
}

// fault prints an internal error, and returns a reference to it. Reports are public, so they have only the reference.
func (term printer) fault(_ context.Context, err error) (ref string) {
	ref = uuid.NewString()[:8]
	term.warnf("internal error, ref %s: %v", ref, err)
	return ref
}

// sayf writes one line of a result.
func (term printer) sayf(format string, args ...any) {
	term.line(*term.stdout, fmt.Sprintf(format, args...))
}

// json writes a result for programs.
func (term printer) json(v any) error {
	enc := json.NewEncoder(*term.stdout)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	if err := enc.Encode(v); err != nil {
		return fmt.Errorf("writing the result: %w", err)
	}
	return nil
}
