package project

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// The codes of a Problem.
const (
	CodeMissing          = "declaration-missing"
	CodeAmbiguous        = "declaration-ambiguous"
	CodeUnparseable      = "declaration-unparseable"
	CodeInvalid          = "declaration-invalid"
	CodePlacement        = "placement-invalid"
	CodeReaderTooOld     = "reader-too-old"
	CodeComponentInvalid = "component-invalid"
	CodeConfigInvalid    = "config-invalid"
	CodeProjectInvalid   = "project-invalid"
)

// ErrNoDeclaration means that the checkout has neither chant.workspace.json nor chant.workspace.jsonc.
var ErrNoDeclaration = errors.New("no chant.workspace.json found; run `chant init` in a checkout and commit what it writes")

// Problem is one fault in a declared file: where it is, what is wrong and what to do.
type Problem struct {
	Code    string
	File    string
	Line    int    // 0 when the file as a whole is meant
	Field   string // path such as "ci.green.require[1]"; empty for the whole file
	Message string
	Next    string // what to do; may be empty
}

func (p Problem) String() string {
	var b strings.Builder
	if p.File != "" {
		b.WriteString(p.File)
		if p.Line > 0 {
			fmt.Fprintf(&b, ":%d", p.Line)
		}
		b.WriteString(": ")
	}
	if p.Field != "" {
		b.WriteString(p.Field + ": ")
	}
	b.WriteString(p.Message)
	if p.Next != "" {
		b.WriteString("; " + p.Next)
	}
	return b.String()
}

// Problems are all the faults found in one pass, in file and line order. As an error it is never empty.
type Problems []Problem //nolint:errname // a list, each of which is one

// Error lists the problems one a line.
func (ps Problems) Error() string {
	lines := make([]string, len(ps))
	for i, p := range ps {
		lines[i] = p.String()
	}
	return strings.Join(lines, "\n")
}

// MaxProblems is where collecting problems stops, so that a hostile file cannot make it slow.
const MaxProblems = 100

// Full reports whether the list has reached MaxProblems.
func (ps Problems) Full() bool { return len(ps) >= MaxProblems }

// suggest returns the known word closest to a misspelt one. It gives up once the list of problems is long, because
// comparing words is slow.
func (ps Problems) suggest(word string, known []string) string {
	if ps.Full() {
		return ""
	}
	return closest(word, known)
}

// Err sorts the problems and returns them as an error, or nil when there are
// none.
func (ps Problems) Err() error {
	if len(ps) == 0 {
		return nil
	}
	slices.SortStableFunc(ps, func(a, b Problem) int {
		return cmp.Or(strings.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	return ps
}
